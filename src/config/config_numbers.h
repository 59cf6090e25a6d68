// The numbers of cluster.yaml as a table, for the parser and the writer. inkmesh/numeric_settings.h declares them.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::config {

enum class Unit { count, bytes };

struct Number {
  std::string section;  ///< empty: the file's outermost map
  std::string key;
  Unit unit;
  std::uint64_t min;
  std::uint64_t max;
  std::variant<std::uint32_t*, std::uint64_t*> value;
  std::uint64_t standard = 0;  ///< the default

  std::uint64_t get() const;
  /// As the file writes it: `20000`, `64GiB`.
  std::string text_of(std::uint64_t number) const;
};

/// Every number of the file but `ack` and `ack_zones`, whose ranges depend on others. The entries point into `config`.
std::vector<Number> numbers_of(ClusterConfig& config);

/// True if to_yaml() leaves the number out, because a file without it means the same. `limits`: of the same configuration.
bool is_implied(const Number& number, const LimitSettings& limits);

}  // namespace inkmesh::config
