#include "config/config_numbers.h"

#include <limits>

#include "config/config_values.h"

namespace inkmesh::config {
namespace {

/// `type_max`: of the setting's field.
constexpr bool is_valid_row(std::uint64_t standard, std::uint64_t lowest, std::uint64_t highest,
                            std::uint64_t type_max) {
  return highest <= type_max && standard <= highest && (standard == 0 || standard >= lowest);
}

#define INKMESH_CHECK_RANGE(type, field, key, unit, standard, lowest, highest)                  \
  static_assert(is_valid_row(standard, lowest, highest, std::numeric_limits<std::type>::max()), \
                key ": the default must be in the range, and the range must fit the type");
INKMESH_STORAGE_SETTINGS(INKMESH_CHECK_RANGE)
INKMESH_LIMIT_SETTINGS(INKMESH_CHECK_RANGE)
#undef INKMESH_CHECK_RANGE

}  // namespace

std::uint64_t Number::get() const {
  return std::visit([](const auto* held) { return std::uint64_t{*held}; }, value);
}

std::string Number::text_of(std::uint64_t number) const {
  return unit == Unit::bytes ? format_size(number) : std::to_string(number);
}

std::vector<Number> numbers_of(ClusterConfig& config) {
  std::vector<Number> numbers = {{"", "replicas", Unit::count, 0, 16, &config.replicas, ClusterConfig().replicas}};
#define INKMESH_ADD_NUMBER(type, field, key, unit, standard, lowest, highest) \
  numbers.push_back({section, key, Unit::unit, lowest, highest, &settings.field, standard});
  {
    const char* const section = "storage";
    StorageSettings& settings = config.storage;
    INKMESH_STORAGE_SETTINGS(INKMESH_ADD_NUMBER)
  }
  {
    const char* const section = "limits";
    LimitSettings& settings = config.limits;
    INKMESH_LIMIT_SETTINGS(INKMESH_ADD_NUMBER)
  }
#undef INKMESH_ADD_NUMBER
  return numbers;
}

bool is_implied(const Number& number, const LimitSettings& limits) {
  // In a file without documents_per_connection, channels_per_connection sets both.
  const LimitSettings defaults;
  const bool are_counts_default = limits.channels_per_connection == defaults.channels_per_connection &&
                                  limits.documents_per_connection == defaults.documents_per_connection;
  if (number.key == "channels_per_connection") return are_counts_default;
  if (number.key == "documents_per_connection")
    return are_counts_default || limits.documents_per_connection == limits.channels_per_connection;
  // A file with publish_per_s limits back ends too.
  if (number.key == "publish_per_s") {
    return limits.publish_per_s == defaults.publish_per_s &&
           limits.back_end_publish_per_s == defaults.back_end_publish_per_s;
  }
  return number.get() == number.standard && number.standard < number.min;  // chosen when the node starts
}

}  // namespace inkmesh::config
