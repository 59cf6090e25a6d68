// Who has changed a document, and when: groups the edits in its history into versions.
//
// A version is a run of edits by one connection. Runs of different people overlap in time, so that two people who type at once do not
// make a version of each letter. All runs end before a large deletion, so that the document just before it is a version.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "inkmesh/stroke.h"
#include "inkmesh/types.h"
#include "services/yjs/stroke_data.h"
#include "services/yjs/summary.h"

namespace inkmesh::node {

struct Version {
  TimeUs first_ts = 0;
  TimeUs ts = 0;  ///< of its last edit
  ClientName client;
  std::string user;         ///< see Stroke
  std::string name;         ///< that the person has chosen
  std::uint64_t added = 0;  ///< in clocks of Yjs
  std::uint64_t deleted = 0;
};

class VersionList {
 public:
  struct Limits {
    std::size_t versions = 5'000;   ///< of a page
    std::size_t edits = 1'000'000;  ///< in memory, 32 bytes each. Older ones are left to the next page
    std::size_t update_bytes = std::size_t{64} << 20;  ///< of edits whose last part has not been read
  };

  /// `before`: only edits before this time count.
  VersionList(TimeUs before, const Limits& limits) : before_(before), limits_(limits), parts_(limits.update_bytes) {}

  /// Takes each entry of the history once. Those of an origin come in order.
  void add(const Stroke& entry);

  struct Page {
    std::vector<Version> versions;      ///< by `ts`
    std::optional<TimeUs> before = {};  ///< for the page of the older ones, if there are any
  };
  /// The newest versions after that time. Call it once.
  Page finish(TimeUs since);

 private:
  using Author = std::tuple<ClientName, std::string, std::string>;  ///< client, user and name
  struct Edit {
    TimeUs ts;
    const Author* author;
    std::uint64_t added;
    std::uint64_t deleted;
  };

  struct Writer;

  const Author* author_of(Writer& writer, const Stroke& stroke, std::string&& name);
  void drop_older_half();
  std::vector<Version> group(TimeUs since);

  const TimeUs before_;
  const Limits limits_;
  yjs::UpdateCollector parts_;
  TimeUs dropped_ts_ = 0;  ///< edits until then did not fit
  std::vector<Edit> edits_;
  std::set<Author> authors_;
  struct Writer {
    const Author* last = nullptr;
    std::string first;  ///< for the edits before it: the stroke with their name may have expired
    yjs::Summary sent;  ///< a provider sends its offline edits twice, and both may be stored
  };
  std::map<ClientName, Writer> writers_;
};

}  // namespace inkmesh::node
