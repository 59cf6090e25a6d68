// A client's text frame, and the same bytes as the body of an HTTP publish. The result is a request within the limits
// of the protocol, or an error.
#include "target.h"
#include "wire/client_codec.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

/// The shortest range, `[1,1],`, becomes 16 bytes, in vectors that grow by doubling.
constexpr fuzz::Growth kGrowth{32, 4096};

void check(const wire::ClientHello& hello) {
  expect(!hello.client || valid_client(*hello.client));
}
void check(const wire::Ping& /*ping*/) {}
void check(const wire::TokenRenewal& renewal) {
  expect(renewal.id <= kNumberMax);
}
void check(const Subscribe& request) {
  expect(valid_client_channel(request.channel) && request.id <= kNumberMax && request.start.since <= kNumberMax);
}
void check(const Unsubscribe& request) {
  expect(valid_client_channel(request.channel) && request.id <= kNumberMax);
}
void check(const Publish& request) {
  expect(valid_client_channel(request.channel) && request.op >= 1 && request.op <= kNumberMax);
  expect(request.data.size() <= kDataBytesMax && (!request.data.empty() || request.removes != nullptr));
  if (request.removes == nullptr) return;
  expect(!request.removes->empty() && RangeSet::from_bytes(request.removes->to_bytes()) == *request.removes);
  for (const auto& [origin, ranges] : request.removes->entries())
    expect(valid_origin(origin));
}
void check(const DeleteChannel& request) {
  expect(valid_client_channel(request.channel) && request.id <= kNumberMax);
}
void check(const SignalSent& request) {
  const auto& [client, key, data, user] = request.signal;
  expect(valid_client_channel(request.channel) && client.empty() && user.empty() && (key.empty() || valid_client(key)));
  expect(!data.empty() && data.size() <= kDataBytesMax);
}
void check(const PresenceRequest& request) {
  expect(valid_client_channel(request.channel) && request.id <= kNumberMax);
}

/// An error's text is a message of its own: JSON of an unknown type.
void check(const SendError& error) {
  expect(!error.message.empty());
  const auto again = wire::parse_request(wire::encode(error));
  const auto* refusal = std::get_if<SendError>(&again);
  expect(refusal != nullptr && refusal->message.rfind("type must be", 0) == 0 && refusal->id == error.id);
}

/// Data that was taken is JSON wherever it is put: as it will be in a stroke.
void check_data(std::string_view data) {
  const auto again = wire::parse_request(R"({"type":"signal","channel":"c","data":)" + std::string(data) + "}");
  const auto* signal = std::get_if<SignalSent>(&again);
  expect(signal != nullptr && signal->signal.data == data);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto text = fuzz::text_of(bytes, size);
  const auto parsed = fuzz::within(kGrowth, size, [&] { return wire::parse_request(text); });
  std::visit([](const auto& request) { check(request); }, parsed);
  auto signal = fuzz::within(kGrowth, size, [&] { return wire::parse_http_signal("c", text); });
  if (auto* sent = std::get_if<SignalSent>(&signal)) {
    expect(sent->signal.client.empty() || valid_client(sent->signal.client));
    sent->signal.client.clear();
    check(*sent);
  }
  auto body = fuzz::within(kGrowth, size, [&] { return wire::parse_http_publish("c", text); });
  if (auto* publish = std::get_if<Publish>(&body)) {
    // The route chooses both.
    if (publish->client.empty() && publish->op == 0) {
      publish->client = "http";
      publish->op = 1;
    }
    check(*publish);
    if (!publish->data.empty()) check_data(publish->data);
    expect(valid_client(publish->client));
  } else {
    check(std::get<SendError>(body));
  }
  return 0;
}
