// What is deleted in a document, including the deletions that Yjs derives by itself and that no update names. A reader must not get
// content of either kind, and only a deletion that is not derived is somebody's edit. These are derived:
// - a value of a map that was overwritten, or has lost against a concurrent value
// - everything inside of a deleted type
//
// The redundant format marks that Y.Text deletes are not found: only the order of the whole text tells them from the marks of a format
// that a person has removed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"
#include "services/yjs/update.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {

/// Adding an update takes a time in proportion to that update. Like Yjs, it holds back a struct until it has all that precedes it, and
/// derives nothing from or about that struct meanwhile.
class DeletedClocks {
 public:
  explicit DeletedClocks(std::size_t bytes_max = SIZE_MAX) : bytes_max_(bytes_max) {}

  /// Updates may come in any order, and repeatedly. outline_of() must have accepted each.
  void add(const SharedBytes& update);

  /// The clocks of `sorted` that are deleted.
  Deletions among(const ClockRanges& sorted);
  /// The deleted clocks that a document with this vector lacks.
  Deletions beyond(const StateVector& vector);
  bool has_all(const Deletions& deletions) {
    return among(deletions) == deletions;
  }

  /// About the memory that it takes.
  std::size_t memory_bytes() const;
  /// It has stopped at `bytes_max`, so answers can lack deletions.
  bool is_overfull() const {
    return is_overfull_;
  }

 private:
  /// The list of a type, or one key of it.
  struct Place {
    std::optional<Id> parent;  ///< nothing: a type that the app has named, or one that is GC
    /// Null for a list. The values of a key form a tree, because each names the value that it has overwritten. Yjs orders concurrent values
    /// by client, so this path from the first value to the current one always follows the largest client.
    ClockRanges* path = nullptr;
    std::uint64_t checked = 0;  ///< `is_deleted` was computed after so many updates
    bool is_deleted = false;    ///< its type, or any type around that
  };
  /// Consecutive clocks of one client at one place. It starts at the end of the run before it.
  struct Run {
    Clock end = 0;
    std::uint32_t place = 0;
    std::uint32_t step = 0;  ///< of a value: its position in Place::path, if it is on that path
  };
  struct Key {
    std::uint32_t place = 0;
    ClockRanges path;
  };
  /// The rest of one client's structs in an update.
  struct Held {
    SharedBytes update;
    UpdateReader reader;
    Struct part;
    std::size_t bytes = 0;  ///< its share of the memory
  };
  struct Client {
    Clock end() const {
      return runs.empty() ? 0 : runs.back().end;
    }

    std::vector<Run> runs;
    std::multimap<Clock, Held> held;                 ///< by the start of `part`
    std::set<std::pair<Clock, YjsClient>> awaiting;  ///< clients whose next struct needs that clock of this one
  };
  static constexpr std::uint32_t kCollected = 0;  ///< the place of GC

  void advance(YjsClient id, std::vector<YjsClient>& ready);
  std::optional<Id> missing_for(const Struct& part) const;
  void integrate(Client& client, const Struct& part);
  std::uint32_t place_for(const Struct& part);
  std::uint32_t add_value(ClockRanges& path, const Struct& part);
  const Run* run_of(const Id& id) const;
  bool is_in_deleted_type(std::uint32_t place);
  void collect(const ClockRange& range, ClockRanges& found);

  const std::size_t bytes_max_;
  ClockSet deleted_;  ///< without what is deleted only because its type is
  std::map<YjsClient, Client> clients_;
  std::deque<Place> places_{Place{std::nullopt, nullptr, 0, true}};
  std::unordered_map<std::string, Key> keys_;  ///< by Struct::parent, which has the type and the key
  std::uint64_t updates_ = 0;
  std::size_t bytes_ = 0;  ///< of runs, keys and held structs
  bool is_overfull_ = false;
};

/// The deleted clocks of a whole document, for Selection::deleted.
Deletions deleted_in(const std::vector<SharedBytes>& updates);

}  // namespace inkmesh::yjs
