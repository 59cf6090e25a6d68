// Measures how long it takes to load a large drawing, or the part after a cursor. For servers that store strokes.
#pragma once

#include <cstdint>

#include "generator/fleet.h"
#include "generator/ledger.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct CatchupCase {
  std::uint32_t held = 0;         ///< strokes before the readers' cursor; 0: they have no cursor
  std::uint32_t strokes = 20000;  ///< strokes that the readers load
  std::uint32_t readers = 20;     ///< they load the drawing one after the other
  std::uint32_t window = 64;      ///< outstanding strokes while the drawing is filled
  std::uint32_t fill_at = 0;      ///< the author's node
  std::uint32_t read_at = 0;      ///< the readers' node
};

class Catchup final : public Listener {
 public:
  Catchup(const Setting& setting, const CatchupCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection& connection, std::uint64_t now) override;
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;
  bool message(Connection& connection, std::string_view text, std::uint64_t now) override;

 private:
  void publish_next(Connection& author);
  void fill(std::uint32_t until);
  void open_readers();
  std::uint64_t read_once(Connection& reader);
  void run_for(double seconds);

  const Setting& setting_;
  const CatchupCase wanted_;
  Fleet fleet_;
  Ledger ledger_;
  std::string channel_;
  std::string cursor_;  // JSON; empty without held strokes
  std::uint32_t fill_until_ = 0;
  std::uint32_t sent_ = 0;
  std::uint32_t acked_ = 0;
  bool live_ = false;           // of the current reader
  std::uint64_t received_ = 0;  // by the current reader
  std::string stroke_;
};

}  // namespace inkmesh::bench
