// A binary frame of a Yjs client: as one of y-websocket, and as one of Hocuspocus. What is read is written to the same
// meaning.
#include <string>
#include <type_traits>
#include <variant>

#include "services/yjs/messages.h"
#include "target.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;
using fuzz::expect;

/// Messages are parts of the frame.
constexpr fuzz::Growth kNoGrowth{0, 0};
/// The shortest entry of a state vector has two bytes. It is stored in a vector that grows by doubling.
constexpr fuzz::Growth kVectorGrowth{2 * sizeof(Id), 64};

void check_vector(std::string_view bytes) {
  const auto vector = fuzz::within(kVectorGrowth, bytes.size(), [bytes] { return read_state_vector(bytes); });
  if (const auto* read = std::get_if<StateVector>(&vector)) {
    const auto again = read_state_vector(write_state_vector(*read));
    expect(std::get<StateVector>(again) == *read);
  }
}

void check_message(std::string_view bytes) {
  const auto parsed = fuzz::within(kNoGrowth, 0, [bytes] { return parse_message(bytes); });
  const auto* message = std::get_if<ClientMessage>(&parsed);
  if (message == nullptr) return;
  if (const auto* step = std::get_if<SyncStep1>(message)) check_vector(step->vector);
  std::visit(
      [](const auto& each) {
        using Message = std::decay_t<decltype(each)>;
        if constexpr (!std::is_same_v<Message, UnknownMessage>) {
          const std::string written = encode(each);
          const auto again = parse_message(written);
          expect(encode(std::get<Message>(std::get<ClientMessage>(again))) == written);
        }
      },
      *message);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto frame = fuzz::text_of(bytes, size);
  check_message(frame);
  const auto parsed = fuzz::within(kNoGrowth, 0, [frame] { return parse_named(frame); });
  const auto* named = std::get_if<NamedMessage>(&parsed);
  if (named == nullptr) return 0;
  check_message(named->message);
  if (named->name.empty()) return 0;
  expect(!document_of(named->name).empty());
  const std::string written = with_name(named->name, named->message);
  const auto again = std::get<NamedMessage>(parse_named(written));
  expect(again.name == named->name && again.message == named->message);
  return 0;
}
