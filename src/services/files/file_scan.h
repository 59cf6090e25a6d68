// Reads a file's channel page by page, to learn whether the file is whole and where its parts are. It keeps no bytes of the file.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/file_strokes.h"
#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace inkmesh::node {

constexpr const char* kFileNodesAway = "nodes that may have the file do not answer: try again";

/// A file of which this node has all parts.
struct StoredFile {
  struct Part {
    Op op = 0;
    Origin origin;
    Seq seq = 0;
    std::size_t bytes = 0;
  };

  Channel channel;
  access::FileHead head;
  std::vector<Part> parts;  ///< in the file's order. An upload that was continued at another node has several origins
  Cursor heads;             ///< of the channel

  /// Decodes the parts from `next` on, as far as the page has them and they fit into `bytes_max`, and moves `next` past them.
  std::string read(const HistoryPage& page, std::size_t& next, std::size_t bytes_max) const;
};

class FileScan {
 public:
  /// `asks_homes`: see LoadFile. `known`: the result of an earlier scan, which holds if the channel has no newer strokes.
  FileScan(Channel channel, bool asks_homes, std::shared_ptr<const StoredFile> known = nullptr)
      : channel_(std::move(channel)),
        asks_others_(asks_homes),
        has_asked_others_(asks_homes),
        known_(std::move(known)) {}

  /// True if the next request first gets what other nodes have, which can take a second.
  bool asks_others() const {
    return asks_others_;
  }
  HistoryRequest next_request(ConnId conn);
  /// Takes the answer to that request. True: the scan has ended.
  bool add(const HistoryPage& page);

  // After the end.

  /// Null: parts are missing.
  const std::shared_ptr<const StoredFile>& file() const {
    return file_;
  }
  /// The file was removed at some time.
  bool has_removal() const {
    return has_removal_;
  }

 private:
  std::shared_ptr<const StoredFile> whole_file() const;

  Channel channel_;
  bool asks_others_;
  bool has_asked_others_;
  std::shared_ptr<const StoredFile> known_;
  bool has_removal_ = false;
  Cursor cursor_;
  Cursor heads_;
  std::optional<access::FileHead> head_;
  std::map<Op, StoredFile::Part> parts_;
  std::shared_ptr<const StoredFile> file_;
};

}  // namespace inkmesh::node
