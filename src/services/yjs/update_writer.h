// Writes an update one struct at a time. This is the only writer of updates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "services/yjs/clocks.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// Add all structs by id, then all deletions by id. Neither may overlap. The writer copies their bytes at once.
class UpdateWriter {
 public:
  /// Structs that continue each other are written as one, and a gap as a Skip.
  void add(const Struct& part);
  void add_deletion(const ClockRange& range);
  /// The update. The writer is empty afterwards.
  std::string take();

  /// As Update::parts() of the update so far.
  std::size_t parts() const {
    return parts_;
  }
  /// An upper bound for the size of take().
  std::size_t bytes() const;
  /// An upper bound for what add() increases bytes() by, beside `part.bytes`.
  static std::size_t overhead(const Struct& part);
  /// An upper bound for what add_deletion() increases bytes() by. `is_first`: of its client.
  static std::size_t deletion_bytes(const ClockRange& range, bool is_first);

 private:
  /// A number that is written before what it counts. One byte is reserved for it.
  struct Count {
    std::size_t at = std::string::npos;  ///< in `out_`. npos: none is open
    std::uint64_t value = 0;
  };

  void open(Count& count);
  void close(Count& count);
  bool continues_run(const Struct& part) const;
  void begin_run(const Struct& part);
  void begin_deletions();

  std::string out_ = std::string(1, '\0');
  Count clients_{0, 0};                   ///< of the structs, later of the deletions
  Count entries_;                         ///< structs or deletions of the current client
  Count run_;                             ///< bytes of the current string, or clocks of another struct
  Id next_;                               ///< the current client, and the end of its last struct
  Content content_ = Content::collected;  ///< of the last struct
  bool has_right_ = false;                ///< of the last struct
  Id right_;                              ///< of the last struct
  bool has_deletions_ = false;
  std::size_t parts_ = 0;
};

}  // namespace inkmesh::yjs
