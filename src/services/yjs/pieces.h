// Writes one update as several of a limited size, which Yjs 13 applies together with the last one.
//
// Yjs keeps structs behind a gap pending, and applies them in the transaction that fills the gap. So the first clock of each client is
// held back for the last piece, and so are the deletions:
//
//     the update     client 7: "Hello world"    client 3: "abc"    deletions
//     piece 1        client 7: "ello wo"
//     piece 2        client 7: "rld"            client 3: "bc"
//     piece 3        client 7: "H"              client 3: "a"      deletions
//
// Three things can show earlier, because the last piece has the same limit as the others:
// - Values of more than 1 KiB at the start of a client. The first smaller struct is held back instead.
// - Deletions that do not fit go before the last piece. They are pending too, unless the document already has what they delete.
// - If the first clocks alone do not fit, they are several last pieces.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/combine.h"
#include "services/yjs/update.h"
#include "services/yjs/update_writer.h"

namespace inkmesh::yjs {

class PieceWriter {
 public:
  explicit PieceWriter(const PieceSize& size) : size_(size) {}

  /// By id, without overlaps.
  void add(const Struct& part);
  /// At least one piece. An update that fits is one piece, as write() returns it.
  std::vector<std::string> finish(const Deletions& deletions);

 private:
  struct Pieces {
    std::vector<std::string> full;
    UpdateWriter open;
  };

  bool fits(const UpdateWriter& writer, std::size_t bytes, std::size_t parts = 1) const;
  void start_cutting(std::string_view written);
  void hold_back_or_put(Struct part);
  void put(Pieces& pieces, Struct part) const;
  void put_deletions(const Deletions& deletions);

  PieceSize size_;
  bool is_cutting_ = false;  ///< false: everything is in `early_.open`, and nothing is held back
  Pieces early_;
  Pieces last_;
  std::optional<YjsClient> held_back_;  ///< the latest client that has a struct in `last_`
};

}  // namespace inkmesh::yjs
