// The protocol of inkmesh (docs/reference/protocol.md).
#include "base/json_writer.h"
#include "base/text.h"
#include "generator/dialect.h"

namespace inkmesh::bench {
namespace {

class Inkmesh final : public Dialect {
 public:
  explicit Inkmesh(const std::string& token) : token_field_(token.empty() ? "" : R"(,"token":)" + json_string(token)) {}

  std::string path() const override {
    return "/ws";
  }
  std::string subprotocol() const override {
    return "inkmesh.v1";
  }
  bool binary() const override {
    return false;
  }
  void hello(std::string_view client, std::string& message) const override {
    message += R"({"type":"hello","client":")";
    message += client;
    message += '"';
    message += token_field_;
    message += '}';
  }
  bool waits_for_welcome() const override {
    return true;
  }
  void subscribe(std::uint64_t id, std::string_view channel, std::string& message) const override {
    message += R"({"type":"subscribe","id":)";
    message += std::to_string(id);
    message += R"(,"channel":")";
    message += channel;
    message += R"("})";
  }
  bool resume(std::uint64_t id, std::string_view channel, std::string_view cursor,
              std::string& message) const override {
    subscribe(id, channel, message);
    message.back() = ',';
    message.append(R"("cursor":)").append(cursor).append("}");
    return true;
  }
  void publish(std::uint64_t op, std::string_view, std::string_view channel, std::string_view data,
               std::string& message) const override {
    const std::string number = std::to_string(op);
    message += R"({"type":"publish","id":)";
    message += number;
    message += R"(,"channel":")";
    message += channel;
    message += R"(","op":)";
    message += number;
    message += R"(,"data":)";
    message += data;
    message += '}';
  }
  Answer read(std::string_view message) const override {
    constexpr std::string_view kStart = R"({"type":")";
    if (!starts_with(message, kStart)) return {Answer::Kind::failed, {}};
    message.remove_prefix(kStart.size());
    if (starts_with(message, "stroke")) return {};
    if (starts_with(message, "ack\"")) return {Answer::Kind::acked, {}};
    if (starts_with(message, "live\"")) return {Answer::Kind::subscribed, {}};
    if (starts_with(message, "welcome\"")) return {Answer::Kind::ready, {}};
    if (starts_with(message, "error\"")) return {Answer::Kind::failed, {}};
    return {};
  }

 private:
  const std::string token_field_;
};

}  // namespace

std::unique_ptr<Dialect> make_inkmesh_dialect(const std::string& token) {
  return std::make_unique<Inkmesh>(token);
}

}  // namespace inkmesh::bench
