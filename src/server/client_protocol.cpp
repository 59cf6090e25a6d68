#include "server/client_protocol.h"

#include <algorithm>
#include <variant>

#include "access/client_names.h"
#include "base/clock.h"
#include "base/random_seed.h"
#include "model/coded_reason.h"
#include "model/publish_rate.h"
#include "server/refusal_texts.h"

namespace inkmesh::server {
namespace {

SendError refusal(ErrorCode code, std::string message, std::uint32_t retry_ms = 0) {
  return SendError{0, std::nullopt, code, std::move(message), retry_ms};
}

SendError token_refusal(const std::string& reason) {
  SendError error = refusal(ErrorCode::unauthorized, reason);
  error.problem = token_problem(reason);
  return error;
}

FrameLimits frame_limits_of(const LimitSettings& limits, const Endpoint& endpoint, std::size_t message_bytes_max) {
  FrameLimits out;
  // A program that fills a Yjs document sends a message for each value.
  const std::uint32_t messages =
      std::max(endpoint.binary ? 100'000U : 5'000U, 2 * (limits.publish_per_s + limits.signal_per_s));
  const auto fragments_of = [](std::size_t bytes) { return static_cast<std::uint32_t>(64 + bytes / 64); };
  out.fragments_max = fragments_of(message_bytes_max);
  if (endpoint.skips_long_messages) out.skipped_bytes_max = kSkippedBytesMax;
  out.stops_before_close = true;
  out.messages = Rate{messages, messages};
  // Only a cursor makes a JSON message longer than kFrameBytesMax, which is no reason to allow more control frames.
  const std::size_t usual_bytes_max = endpoint.binary ? message_bytes_max : std::min(message_bytes_max, kFrameBytesMax);
  out.extras = Rate{1'000, 2 * fragments_of(usual_bytes_max)};
  return out;
}

}  // namespace

std::optional<std::uint64_t> expires_in_s(const access::Access& access) {
  if (access.token == nullptr) return std::nullopt;
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, access.token->expires_s - wall_s()));
}

ClientProtocol::ClientProtocol(const Endpoint& endpoint, const ServerSettings& settings, const ServerSink& sink)
    : endpoint_(endpoint),
      sink_(sink),
      node_(settings.node),
      hashes_names_(settings.hashes_names),
      refusals_(settings.refusals),
      random_(random_seed()) {
  apply(settings);
}

void ClientProtocol::apply(const ServerPolicy& policy) {
  limits_ = policy.limits;
  frame_limits_ = frame_limits_of(limits_, endpoint_, message_bytes_max());
  signal_rate_ = {limits_.signal_per_s, limits_.signal_per_s};
  tokens_ = policy.tokens;
}

Rate ClientProtocol::publish_rate(const ClientState& client) const {
  const std::uint32_t as_back_end = client.back_ends == 0 ? 0 : limits_.back_end_publish_per_s / client.back_ends;
  return publish_rate_of(std::max(limits_.publish_per_s, as_back_end));
}

// ---- names and tokens -----------------------------------------------------------------------------------------------

std::optional<SendError> ClientProtocol::open(ClientState& client, wire::ClientHello&& hello) {
  auto access = counted_access_with(client, hello.token);
  if (const auto* reason = std::get_if<std::string>(&access)) return token_refusal(*reason);
  auto refused = identify(client, std::move(std::get<access::Access>(access)), std::move(hello));
  if (!refused) report_opened(client);
  return refused;
}

std::optional<SendError> ClientProtocol::identify(ClientState& client, access::Access access,
                                                  wire::ClientHello&& hello) {
  client.access = std::move(access);
  auto names = access::names_of(client.access, hello.client ? *hello.client : random_name(), *hashes_names_);
  if (!names) {
    return refusal(ErrorCode::bad_message, "client must be at most 52 bytes: the node appends 12 that name the user");
  }
  client.name = std::move(names->name);
  client.other_name = names->other.empty() ? nullptr : std::make_unique<const ClientName>(std::move(names->other));
  client.user = client.access.user();
  if (client.user == nullptr && !(hello.name.empty() && hello.color.empty())) {
    client.user = std::make_shared<const User>(User{{}, std::move(hello.name), std::move(hello.color)});
  }
  return std::nullopt;
}

void ClientProtocol::report_opened(ClientState& client) {
  client.opened = true;
  sink_.control(ConnOpened{client.conn, client.name, client.share, client.user});
}

std::string ClientProtocol::welcome_for(const ClientState& client) const {
  const wire::Limits told{endpoint_.message_bytes_max, limits_.channels_per_connection, publish_rate(client).per_s,
                          limits_.signal_per_s};
  return wire::encode_welcome(node_, client.name, told, expires_in_s(client.access));
}

void ClientProtocol::open_without_rights(ClientState& client) {
  client.access = {nullptr, std::make_shared<const Rights>()};
  client.name = random_name();
  report_opened(client);
}

std::optional<SendError> ClientProtocol::renew(ClientState& client, const std::string& token) {
  const auto refuse = [](const std::string& reason) { return refusal(ErrorCode::unauthorized, reason); };
  if (!client.opened) return refuse("the first token comes with hello");
  if (tokens_ == nullptr) return refuse("this cluster has no auth: it needs no tokens");
  auto access = counted_access_with(client, token);
  if (const auto* reason = std::get_if<std::string>(&access)) return token_refusal(*reason);
  auto& renewed = std::get<access::Access>(access);
  if (renewed.user_id() != client.access.user_id()) {
    return refuse("the new token is for another user (sub): open a new connection for it");
  }
  client.access = std::move(renewed);
  if (client.access.user() != nullptr) client.user = client.access.user();
  sink_.control(AccessChanged{client.conn, client.user, client.access.rights});
  return std::nullopt;
}

std::variant<access::Access, std::string> ClientProtocol::access_with(const ClientState& client,
                                                                      const std::optional<std::string>& token) const {
  if (tokens_ == nullptr) return access::Access{nullptr, nullptr, client.is_unknown_page};
  if (token || client.bearer.empty()) return access::access_with(tokens_.get(), token, wall_s());
  // A proxy may add a token of its own to the handshakes of anonymous clients.
  const bool is_foreign = !tokens_->anonymous()->none() && !tokens_->has_signed(client.bearer);
  return access::access_with(tokens_.get(), is_foreign ? std::nullopt : std::optional(client.bearer), wall_s());
}

std::variant<access::Access, std::string> ClientProtocol::counted_access_with(
    const ClientState& client, const std::optional<std::string>& token) const {
  auto access = access_with(client, token);
  refusals_->count_token(tokens_.get(), token || client.bearer.empty() ? token : client.bearer, access);
  return access;
}

const char* ClientProtocol::refresh(ClientState& client, MonotonicMs since_ms) {
  if (tokens_ == nullptr) {
    client.access = {};
    return nullptr;
  }
  const auto& anonymous = tokens_->anonymous();
  if (!client.opened) {
    const bool is_late =
        since_ms >= kHelloMs && !std::holds_alternative<access::Access>(access_with(client, std::nullopt));
    return is_late ? access::kTokenRequired : nullptr;
  }
  if (client.access.token != nullptr) return tokens_->refusal(*client.access.token, wall_s());
  if (anonymous->none()) return access::kTokenRequired;
  // Its name has no characters of its own.
  if (client.access.rights == nullptr) return "the cluster has auth now: connect again";
  if (client.access.rights->patterns() != anonymous->patterns()) {
    sink_.control(AccessChanged{client.conn, client.user, anonymous});
  }
  client.access.rights = anonymous;
  return nullptr;
}

Reply ClientProtocol::close_for(const char* reason) const {
  Reply reply;
  reply.close_code = kCloseUnauthorized;
  reply.close_reason = coded_reason(reason, token_problem(reason));
  return reply;
}

// ---- requests -------------------------------------------------------------------------------------------------------

std::optional<SendError> ClientProtocol::check(ClientState& client, const access::Access& access, Right right,
                                               const Channel& channel) {
  if (!client.opened) {
    if (auto refused = open(client, {})) return refused;
  }
  if (!valid_client_channel(channel)) return refusal(ErrorCode::bad_channel, wire::kChannelRule);
  if (!access.may(right, channel)) return forbidden(access, verb_of(right), channel);
  if (right == Right::read && access::is_socketio_server(client.name) && !access.may(Right::write, channel))
    return forbidden(access, "have the name of a Socket.IO server, which needs the right write, in", channel);
  return std::nullopt;
}

std::optional<SendError> ClientProtocol::count(ClientState& client, CountsAs what, std::uint32_t weight,
                                               MonotonicMs now_ms) const {
  if (what == CountsAs::nothing) return std::nullopt;
  const bool publish = what == CountsAs::publish;
  TokenBucket& bucket = publish ? client.publishes : client.signals;
  const Rate rate = publish ? publish_rate(client) : signal_rate_;
  if (bucket.take(rate, now_ms, weight)) return std::nullopt;
  return refusal(ErrorCode::rate_limited,
                 "more than " + std::to_string(rate.per_s) + (publish ? " publishes a second" : " signals a second"),
                 std::clamp(bucket.wait_ms(rate, now_ms), kRateRetryMsMin, kRateRetryMsMax));
}

std::uint32_t ClientProtocol::count_late(ClientState& client, CountsAs what, std::size_t count,
                                         MonotonicMs now_ms) const {
  const bool publish = what == CountsAs::publish;
  TokenBucket& bucket = publish ? client.publishes : client.signals;
  const Rate rate = publish ? publish_rate(client) : signal_rate_;
  bucket.overdraw(rate, count, now_ms);
  return bucket.wait_ms(rate, now_ms);
}

void ClientProtocol::set_author(Publish& publish, const ClientState& client) {
  access::set_client(publish, client.name, client.other_name == nullptr ? ClientName() : *client.other_name);
  publish.user = client.access.user_id();
  publish.share = client.share;
}

void ClientProtocol::set_author(SignalSent& sent, const ClientState& client) {
  sent.signal.client = client.name;
  sent.signal.user = client.access.user_id();
}

std::optional<SendError> ClientProtocol::refusal_unless(bool is_taken) {
  if (is_taken) return std::nullopt;
  return refusal(ErrorCode::unavailable, "the node is too busy", kBusyRetryMs);
}

void ClientProtocol::on_closed(ClientState& client) {
  if (std::exchange(client.opened, false)) sink_.control(ConnClosed{client.conn});
}

ClientName ClientProtocol::random_name() {
  constexpr std::string_view alphabet = "0123456789abcdefghjkmnpqrstvwxyz";
  std::uint64_t bits = random_();
  ClientName name = "c-";
  for (int i = 0; i < 12; ++i, bits >>= 5)
    name += alphabet[bits & 31U];
  return name;
}

}  // namespace inkmesh::server
