// NodeState as text: a checksum, a version, and the fields in the order of for_fields(), separated by spaces. Numbers are decimal and
// strings are quoted. A list, a map or an optional value begins with its count.
#include <iomanip>
#include <sstream>
#include <type_traits>
#include <utility>

#include "inkmesh/node_state.h"
#include "inkmesh/stroke.h"

namespace inkmesh {
namespace {

constexpr unsigned kStateVersion = 1;

/// Calls `visit` with all fields of a struct. The bindings stop compiling when a struct gets a field, which needs a new kStateVersion.
template <typename Struct, typename Visit>
void for_fields(Struct& value, Visit& visit) {
  using Type = std::remove_const_t<Struct>;
  if constexpr (std::is_same_v<Type, NodeState>) {
    auto& [cluster, address, complete_for, reason, processes, list, agreed, acknowledged, is_list_used, nodes] = value;
    visit(cluster, address, complete_for, reason, processes, list, agreed, acknowledged, is_list_used, nodes);
  } else if constexpr (std::is_same_v<Type, KnownNode>) {
    auto& [entry, epoch, witnessed, has_left, has_removed_us, given_up] = value;
    visit(entry, epoch, witnessed, has_left, has_removed_us, given_up);
  } else if constexpr (std::is_same_v<Type, NodeSettings>) {
    auto& [id, client, gossip, mesh, client_url, admin, keys, machine, zone] = value;
    visit(id, client, gossip, mesh, client_url, admin, keys, machine, zone);
  } else if constexpr (std::is_same_v<Type, NodeList>) {
    auto& [nodes, replicas, ack, ack_zones, places] = value;
    visit(nodes, replicas, ack, ack_zones, places);
  } else if constexpr (std::is_same_v<Type, ClusterId> || std::is_same_v<Type, KnownNode::GivenUp>) {
    auto& [first, second, third] = value;
    visit(first, second, third);
  } else {
    auto& [first, second] = value;
    visit(first, second);
  }
}

class StateWriter {
 public:
  template <typename... Values>
  void operator()(const Values&... values) {
    (write(values), ...);
  }
  std::string text() const {
    return out_.str();
  }

 private:
  void write(const std::string& text) {
    // std::quoted() creates a stream for each text, so it gets only those that need escapes.
    if (text.find_first_of("\"\\") == std::string::npos) {
      out_ << " \"" << text << '"';
    } else {
      out_ << ' ' << std::quoted(text);
    }
  }
  void write(ResyncReason reason) {
    write(std::string(name_of(reason)));
  }
  template <typename Value>
  void write(const std::optional<Value>& value) {
    write(value.has_value());
    if (value) write(*value);
  }
  template <typename Value>
  void write(const std::vector<Value>& values) {
    write(values.size());
    for (const Value& value : values)
      write(value);
  }
  template <typename Value>
  void write(const std::map<NodeId, Value>& values) {
    write(values.size());
    for (const auto& entry : values)
      write(entry);
  }
  template <typename Value>
  void write(const Value& value) {
    if constexpr (std::is_integral_v<Value>) {
      out_ << ' ' << value;
    } else {
      for_fields(value, *this);
    }
  }

  std::ostringstream out_;
};

/// Reads nothing more after the first error, so a wrong count allocates no memory.
class StateReader {
 public:
  explicit StateReader(std::string_view text) : in_(std::string(text)) {}

  template <typename... Values>
  void operator()(Values&... values) {
    (read(values), ...);
  }
  bool has_read_all() const {
    return !in_.fail() && in_.eof();
  }

 private:
  template <typename Value>
  Value next() {
    Value value{};
    read(value);
    return value;
  }
  void read(std::string& text) {
    in_ >> std::quoted(text);
  }
  void read(ResyncReason& reason) {
    reason = resync_reason(next<std::string>());
  }
  template <typename Value>
  void read(std::optional<Value>& value) {
    if (next<bool>()) value = next<Value>();
  }
  template <typename Value>
  void read(std::vector<Value>& values) {
    for (auto left = next<std::size_t>(); left > 0 && in_; --left)
      values.push_back(next<Value>());
  }
  template <typename Value>
  void read(std::map<NodeId, Value>& values) {
    for (auto left = next<std::size_t>(); left > 0 && in_; --left)
      values.insert(next<std::pair<NodeId, Value>>());
  }
  template <typename Value>
  void read(Value& value) {
    if constexpr (std::is_integral_v<Value>) {
      in_ >> value;
    } else {
      for_fields(value, *this);
    }
  }

  std::istringstream in_;
};

std::string checksum_of(std::string_view fields) {
  return std::to_string(data_hash(fields, nullptr));
}

}  // namespace

std::string encode_state(const NodeState& state) {
  StateWriter writer;
  writer(kStateVersion, state);
  const std::string fields = writer.text();
  return checksum_of(fields) + fields;
}

std::optional<NodeState> decode_state(std::string_view text) {
  const std::size_t space = text.find(' ');
  if (space == std::string_view::npos || text.substr(0, space) != checksum_of(text.substr(space))) return std::nullopt;
  StateReader reader(text.substr(space));
  unsigned version = 0;
  NodeState state;
  reader(version, state);
  if (version != kStateVersion || !reader.has_read_all()) return std::nullopt;
  return state;
}

}  // namespace inkmesh
