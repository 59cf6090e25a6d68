// Makes a node send well-formed but false messages. The linker puts these functions between the mesh and wire::encode().
//
// INKMESH_FALSE_SEED is the seed. For search.mjs, stdout gets `kind TYPE` for each kind of message, and `sent TYPE...` for each false one.
#include <cxxabi.h>

#include <cstdlib>
#include <iostream>

#include "falsifier.h"
#include "wire/mesh_codec.h"
#include "wire/mesh_samples.h"

namespace inkmesh::test {

std::string real_encode(const Frame& frame, std::string spare = {}) asm("__real_" INKMESH_ENCODE_FRAME);
std::string real_encode(const Hello& hello) asm("__real_" INKMESH_ENCODE "5HelloE");
std::string real_encode(const GossipMessage& message) asm("__real_" INKMESH_ENCODE "13GossipMessageE");
std::string false_encode(const Frame& frame, std::string spare) asm("__wrap_" INKMESH_ENCODE_FRAME);
std::string false_encode(const Hello& hello) asm("__wrap_" INKMESH_ENCODE "5HelloE");
std::string false_encode(const GossipMessage& message) asm("__wrap_" INKMESH_ENCODE "13GossipMessageE");
std::optional<Hello> real_decode(std::string_view bytes) asm("__real_" INKMESH_DECODE_HELLO);
std::optional<Hello> decode_without_witness(std::string_view bytes) asm("__wrap_" INKMESH_DECODE_HELLO);

namespace {

void print_kinds(std::string line, const Falsifier::Kinds& kinds) {
  for (const std::type_index kind : kinds) {
    const std::unique_ptr<char, void (*)(void*)> name(abi::__cxa_demangle(kind.name(), nullptr, nullptr, nullptr),
                                                      std::free);
    line.append(" ").append(name.get());
  }
  std::cout << line << '\n' << std::flush;
}

template <class... Kinds>
void print_alternatives(const std::variant<Kinds...>& /*any*/) {
  print_kinds("kind", {typeid(Kinds)...});
}

/// Leaves room in the frame for other messages.
bool is_well_formed(const LinkMessage& message) {
  const std::string bytes = real_encode(Frame{{message}});
  return bytes.size() < kPullBytesMax && wire::decode_frame(bytes);
}
bool is_well_formed(const Hello& hello) {
  return wire::decode_hello(real_encode(hello)).has_value();
}
bool is_well_formed(const GossipMessage& message) {
  return wire::decode_gossip(real_encode(message)).has_value();
}

class FalsePeer {
 public:
  explicit FalsePeer(std::uint64_t seed) : random_(seed), is_membership_false_(seed % 3 == 0) {
    print_kinds("kind", {typeid(Hello)});
    print_alternatives(GossipBody());
    print_alternatives(LinkMessage());
    print_alternatives(Heads::Entry());
    print_alternatives(Question());
    print_alternatives(Findings());
    // Some kinds stay mostly true in a run, so that exchanges get far enough to meet the false ones.
    for (std::size_t kind = 0; kind < std::variant_size_v<LinkMessage::variant>; ++kind)
      one_in_.push_back(random_.chance(2) ? 3 : 30);
  }

  /// A Hello or gossip. False ones interrupt all other traffic, so most runs have few.
  template <class Message>
  Message instead_of(const Message& real) {
    falsifier_.learn(real);
    return random_.chance(is_membership_false_ ? 3 : 30) ? falsified(real).value_or(real) : real;
  }

  Frame instead_of(const Frame& real) {
    Frame frame;
    const auto add_false = [&](const LinkMessage& message) {
      if (auto made = falsified(message)) frame.messages.push_back(std::move(*made));
    };
    for (const LinkMessage& message : real.messages) {
      falsifier_.learn(message);
      const bool is_false = random_.chance(one_in_[message.index()]);
      if (is_false) add_false(random_.chance(4) ? invented(message.index()) : message);
      if (!is_false || random_.chance(2)) frame.messages.push_back(message);
      if (random_.chance(4)) earlier_.insert_or_assign(message.index(), message);
    }
    // Messages that nobody has asked for: old ones again, and kinds that real traffic rarely has.
    const auto any_kind = [this] { return random_.between(0, one_in_.size() - 1); };
    for (const std::size_t kind : {random_.chance(2) ? any_kind() : LinkMessage(StrokeRun()).index(), any_kind()}) {
      if (random_.chance(one_in_[kind] / 3))
        add_false(earlier_.count(kind) != 0 && random_.chance(2) ? earlier_.at(kind) : invented(kind));
    }
    return frame;
  }

 private:
  LinkMessage invented(std::size_t kind) {
    LinkMessage message = one_of_each(random_).at(kind);
    falsifier_.make_plausible(message);
    return message;
  }

  template <class Message>
  std::optional<Message> falsified(const Message& real) {
    for (int tries = 0; tries < 5; ++tries) {
      Message message = real;
      if (random_.chance(3)) falsifier_.falsify(message);
      const Falsifier::Kinds kinds = falsifier_.falsify(message);
      if (!is_well_formed(message)) continue;
      print_kinds("sent", kinds);
      return message;
    }
    return std::nullopt;
  }

  Random random_;
  Falsifier falsifier_{random_};
  const bool is_membership_false_;
  std::vector<unsigned> one_in_;                ///< for each kind of LinkMessage: how rarely it is false
  std::map<std::size_t, LinkMessage> earlier_;  ///< a real message of each kind
};

FalsePeer& false_peer() {
  static const char* const seed = std::getenv("INKMESH_FALSE_SEED");
  thread_local FalsePeer peer(seed == nullptr ? 1 : std::stoull(seed));
  return peer;
}

}  // namespace

std::string false_encode(const Frame& frame, std::string spare) {
  return real_encode(false_peer().instead_of(frame), std::move(spare));
}
std::string false_encode(const Hello& hello) {
  return real_encode(false_peer().instead_of(hello));
}
std::string false_encode(const GossipMessage& message) {
  return real_encode(false_peer().instead_of(message));
}

/// Peers repeat the false numbers of commits, which would make this node stop as rolled back.
std::optional<Hello> decode_without_witness(std::string_view bytes) {
  std::optional<Hello> hello = real_decode(bytes);
  if (hello) hello->profile.witnessed = {};
  return hello;
}

}  // namespace inkmesh::test
