// Reads an update one struct at a time, in constant memory. This is the only parser of updates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "services/yjs/clocks.h"
#include "services/yjs/lib0.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// Call next_struct() until it returns false, then next_deletion() likewise, then ok(). A copy continues at the same position.
class UpdateReader {
 public:
  /// `update` must outlive the reader and its structs.
  explicit UpdateReader(std::string_view update) : update_(update), in_(update), clients_left_(in_.number()) {}

  /// In the order of the update, without gaps and without structs of length 0.
  bool next_struct(Struct& part);
  /// In the order of the update, without deletions of length 0. They may overlap unless is_regular().
  bool next_deletion(ClockRange& range);

  bool ok() const {
    return in_.ok();
  }
  const Refusal& refusal() const {
    return in_.refusal();
  }
  /// How often the clients of the structs were out of order so far. While this stays the same, structs come by id and do not overlap.
  std::size_t restarts() const {
    return restarts_;
  }
  /// See Outline::is_regular. Valid after the last deletion.
  bool is_regular() const {
    return is_regular_;
  }
  /// Bytes behind the end of the update, which Yjs ignores. Valid after the last deletion.
  std::size_t trailing_bytes() const {
    return trailing_bytes_;
  }

 private:
  enum class Section : std::uint8_t { structs, deletions, end };

  bool begin_client(YjsClient client);
  void read_struct(Struct& part, bool& is_skip);
  void finish();

  std::string_view update_;
  Lib0Reader in_;
  std::uint64_t clients_left_;    ///< in this section, after the current client
  std::uint64_t parts_left_ = 0;  ///< of the current client
  Id next_{kNumberMax + 1, 0};    ///< the current client, and the end of its last struct or deletion
  std::size_t restarts_ = 0;
  std::size_t trailing_bytes_ = 0;
  Section section_ = Section::structs;
  bool is_regular_ = true;
};

}  // namespace inkmesh::yjs
