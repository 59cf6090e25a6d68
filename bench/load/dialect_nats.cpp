// The client protocol of NATS, in binary frames: lines, and a payload after each MSG line. A frame from the server may
// have many complete messages. JetStream uses the same protocol, with other subjects and an answer to each publish.
#include <algorithm>
#include <charconv>

#include "load/dialects.h"

namespace inkmesh::bench {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kInbox = "_INBOX.";  // prefix of the subjects on which JetStream answers publishes

/// The length of the payload after "MSG subject sid [reply] length", or of the headers and the payload after
/// "HMSG subject sid [reply] header_length length".
std::size_t payload_bytes(std::string_view line) {
  const std::string_view number = line.substr(line.rfind(' ') + 1);
  std::size_t bytes = 0;
  std::from_chars(number.data(), number.data() + number.size(), bytes);
  return bytes;
}

/// `options`: further fields of the JSON object, each followed by a comma.
void append_connect(std::string_view client, std::string_view options, std::string& message) {
  message.append(R"(CONNECT {"verbose":false,"pedantic":false,"tls_required":false,"echo":true,"protocol":0,)");
  message.append(options).append(R"("lang":"c++","version":"1","name":")").append(client).append(R"("})");
  message.append(kLineEnd);
}

class NatsDialect : public Dialect {
 public:
  std::string path() const override {
    return "/";
  }

  std::string subprotocol() const override {
    return {};
  }

  bool binary() const override {
    return true;
  }

  /// With protocol 0 the server sends INFO only once, so INFO is the answer to hello. PONG confirms a subscription.
  /// Errors in CONNECT are reported as -ERR.
  void hello(std::string_view client, std::string& message) const override {
    append_connect(client, "", message);
  }

  bool waits_for_welcome() const override {
    return true;
  }

  /// The server handles lines in order, so its PONG means that the subscription is active.
  void subscribe(std::uint64_t id, std::string_view channel, std::string& message) const override {
    message.append("SUB ").append(channel).append(" ").append(std::to_string(id)).append("\r\nPING\r\n");
  }

  void publish(std::uint64_t /*op*/, std::string_view /*client*/, std::string_view channel, std::string_view data,
               std::string& message) const override {
    message.append("PUB ").append(channel).append(" ").append(std::to_string(data.size())).append(kLineEnd);
    message.append(data).append(kLineEnd);
  }

  Answer read(std::string_view message) const override {
    Answer answer;
    for (auto end = message.find(kLineEnd); end != std::string_view::npos; end = message.find(kLineEnd)) {
      const std::string_view line = message.substr(0, end);
      message.remove_prefix(end + kLineEnd.size());
      if (line.starts_with("MSG ") || line.starts_with("HMSG ")) {
        const std::size_t bytes = payload_bytes(line);
        if (line.substr(line.find(' ') + 1).starts_with(kInbox)) read_ack(message.substr(0, bytes), answer);
        message.remove_prefix(std::min(bytes + kLineEnd.size(), message.size()));
      } else {
        control(line, answer);
      }
    }
    return answer;
  }

 private:
  /// A stream answers {"stream":"strokes","seq":7}. A refusal starts with "error", or is a status in a header.
  static void read_ack(std::string_view payload, Answer& answer) {
    using Kind = Answer::Kind;
    if (answer.kind == Kind::failed) return;
    answer.acks = answer.kind == Kind::acked ? answer.acks + 1 : 1;
    answer.kind = payload.starts_with(R"({"stream":)") ? Kind::acked : Kind::failed;
  }

  static void control(std::string_view line, Answer& answer) {
    using Kind = Answer::Kind;
    if (line == "PING") answer.reply = "PONG\r\n";
    if (line == "PONG") answer.kind = Kind::subscribed;
    if (line.starts_with("INFO ")) answer.kind = Kind::ready;
    if (line.starts_with("-ERR")) answer.kind = Kind::failed;
  }
};

/// The stream of bench/harness/nats.py stores the subjects "store.CHANNEL", and then republishes each stroke as
/// "live.CHANNEL" with its sequence number in a header.
class JetStreamDialect final : public NatsDialect {
 public:
  /// Like the official clients, a connection has one subscription for the answers to all its publishes.
  void hello(std::string_view client, std::string& message) const override {
    append_connect(client, R"("headers":true,"no_responders":true,)", message);
    message.append("SUB ").append(kInbox).append(client).append(".* 0").append(kLineEnd);
  }

  void subscribe(std::uint64_t id, std::string_view channel, std::string& message) const override {
    NatsDialect::subscribe(id, std::string("live.").append(channel), message);
  }

  void publish(std::uint64_t op, std::string_view client, std::string_view channel, std::string_view data,
               std::string& message) const override {
    message.append("PUB store.").append(channel).append(" ").append(kInbox).append(client).append(".");
    message.append(std::to_string(op)).append(" ").append(std::to_string(data.size())).append(kLineEnd);
    message.append(data).append(kLineEnd);
  }
};

}  // namespace

std::unique_ptr<Dialect> make_nats_dialect() {
  return std::make_unique<NatsDialect>();
}

std::unique_ptr<Dialect> make_jetstream_dialect() {
  return std::make_unique<JetStreamDialect>();
}

}  // namespace inkmesh::bench
