// Clients with TLS: what one of them or its line does must not reach another, and certificates that cannot work.
#include <csignal>
#include <ctime>
#include <functional>
#include <stdexcept>
#include <thread>

#include "access/key_file.h"
#include "access/tls.h"
#include "access/token.h"
#include "server_fixture.h"
#include "tls_client.h"

namespace inkmesh::server::test::tls_test {
namespace {

const std::string kPing = client_frame(kFin | kText, R"({"type":"ping"})");
const std::string kPongText = R"({"type":"pong"})";

class Tls : public ServerTest {
 protected:
  Tls() {
    // As the node does: OpenSSL writes to sockets that clients have closed.
    std::signal(SIGPIPE, SIG_IGN);
    stop_clock();
    use_shards(1);
    settings.tls = context(Certificate());
  }

  std::shared_ptr<SSL_CTX> context(const Certificate& from) const {
    return access::client_context(
        {folder_.write("certificate.pem", from.certificate), folder_.write("key.pem", from.key)});
  }

  /// The handshake of a WebSocket, and a hello.
  void open(TlsClient& client, const std::string& name = "") {
    client.send(upgrade_request());
    ASSERT_EQ(client.read_until("\r\n\r\n").rfind("HTTP/1.1 101 ", 0), 0U);
    if (name.empty()) return;
    client.send(client_frame(kFin | kText, R"({"type":"hello","client":")" + name + R"("})"));
    ASSERT_NE(client.read_until("}").find(R"("type":"welcome")"), std::string::npos);
  }

  Folder folder_;
};

std::string get(const std::string& path, const std::string& more = "") {
  return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n" + more + "\r\n";
}

/// A text in which each part differs from all others.
std::string counted_text(std::size_t bytes) {
  std::string text;
  for (std::size_t i = 0; text.size() < bytes; ++i)
    text += std::to_string(i) + ' ';
  return text;
}

TEST_F(Tls, ARefusedTokenDoesNotReachAnotherClient) {
  const Certificate strangers("RSA");
  AuthSettings auth;
  auth.anonymous.add("*", Right::read);
  // A token without `kid` is tried with each key.
  std::vector<std::string> signers;
  for (const char* id : {"first", "second"}) {
    signers.push_back(Certificate("RSA").key);
    const access::KeyPtr pair = std::move(access::parse_key_file(signers.back()).private_keys.at(0).key);
    const access::BioPtr text(BIO_new(BIO_s_mem()));
    PEM_write_bio_PUBKEY(text.get(), pair.get());
    char* begin = nullptr;
    const long size = BIO_get_mem_data(text.get(), &begin);
    const std::string file = folder_.write(id, {begin, static_cast<std::size_t>(size)});
    auth.keys.push_back({id, TokenAlgorithm::rs256, file});
  }
  settings.tokens = std::make_shared<const access::TokenChecker>(auth);
  start();
  TlsClient neighbour(server->port());
  open(neighbour);

  const std::string claims =
      R"({"aud":"inkmesh","exp":)" + std::to_string(std::time(nullptr) + 600) + R"(,"channels":{"*":"admin"}})";
  const auto status_with = [&](const std::string& key) {
    TlsClient one(server->port());
    one.send(get("/channels/a/strokes",
                 "Authorization: Bearer " + access::sign_token(claims, TokenAlgorithm::rs256, key, "") + "\r\n"));
    return one.read_until("\r\n\r\n").substr(9, 3);
  };
  for (const auto& [key, status] : {std::pair(strangers.key, "401"), {signers[1], "503"}}) {
    EXPECT_EQ(status_with(key), status) << "503: the node of this test takes no requests";
    const std::string record = neighbour.sealed(kPing);
    neighbour.raw.send_raw(record.substr(0, 20));
    std::this_thread::sleep_for(Millis(50));
    neighbour.raw.send_raw(record.substr(20));
    EXPECT_NE(neighbour.read_until(kPongText).find(kPongText), std::string::npos) << status;
  }
}

TEST_F(Tls, ARecordWhoseEndIsLateLeavesTheLoopIdle) {
  settings.shards = 0;  // on the loop whose turns are counted
  start();
  TlsClient slow(server->port());
  open(slow);
  const std::string record =
      slow.sealed(client_frame(kFin | kText, R"({"type":"ping","x_pad":")" + std::string(12'000, 'x') + "\"}"));
  const std::size_t turns = server->turns();
  for (std::size_t at = 0; at < record.size(); at += 1'500) {
    slow.raw.send_raw(std::string_view(record).substr(at, 1'500));
    std::this_thread::sleep_for(Millis(20));
  }
  EXPECT_NE(slow.read_until(kPongText).find(kPongText), std::string::npos);
  EXPECT_LT(server->turns() - turns, 100U) << "for 9 parts, and 12 reads of the whole record";
}

TEST_F(Tls, ManyMessagesInOneRecordAreAllRead) {
  start();
  TlsClient one(server->port());
  open(one);
  std::string pings;
  for (int i = 0; i < 100; ++i)
    pings += kPing;
  one.send(pings);
  std::string answers;
  while (answers.size() < 100 * (2 + kPongText.size())) {
    const std::string more = one.read_some();
    ASSERT_FALSE(more.empty()) << answers.size();
    answers += more;
  }
}

TEST_F(Tls, ASlowReaderOfSmallFragmentsGetsEveryByte) {
  HttpResponse file;
  file.body = counted_text(1'000'000);
  files = [&](const std::string&, bool) { return &file; };
  settings.limits.outbox_bytes = 8U << 20U;
  start();
  const auto read_slowly = [](TlsClient& from, std::size_t bytes) {
    std::string text;
    for (int reads = 0; text.size() < bytes; ++reads) {
      if (reads < 50) std::this_thread::sleep_for(Millis(10));
      const std::string more = from.read_some();
      if (more.empty()) break;
      text += more;
    }
    return text;
  };
  TlsClient page(server->port(), true, 4'096);
  page.send(get("/", "Connection: close\r\n"));
  const std::string answer = read_slowly(page, SIZE_MAX);
  EXPECT_TRUE(answer.substr(answer.find("\r\n\r\n") + 4) == file.body) << answer.size();

  TlsClient reader(server->port(), true, 4'096);
  open(reader, "reader");
  const ConnId conn = node.conn_of("reader");
  std::string expected;
  for (int i = 0; i < 1'000; ++i) {
    const std::string text = std::to_string(i) + std::string(1'000, 'x');
    send({conn}, text, 1'000);
    expected +=
        std::string("\x81\x7E", 2) + static_cast<char>(text.size() >> 8U) + static_cast<char>(text.size()) + text;
  }
  EXPECT_TRUE(read_slowly(reader, expected.size()) == expected);
}

TEST_F(Tls, AKeyThatIsNotTheCertificatesIsRefused) {
  const auto why = [&](const std::string& certificate, const std::string& key) {
    try {
      access::client_context({folder_.write("its.pem", certificate), folder_.write("its.key", key)});
    } catch (const std::runtime_error& error) {
      return std::string(error.what());
    }
    return std::string("accepted");
  };
  const auto has = [](const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
  };
  const Certificate rsa("RSA");
  const Certificate curve;
  for (const auto& [certificate, key] :
       {std::pair(rsa.certificate, curve.key), {curve.certificate, rsa.key}, {curve.certificate, Certificate().key}}) {
    const std::string reason = why(certificate, key);
    EXPECT_TRUE(has(reason, "its.key is not the private key of the first certificate in ")) << reason;
    EXPECT_TRUE(has(reason, "key type") || has(reason, "its.pem: key values mismatch")) << reason;
  }
  EXPECT_TRUE(has(why(Certificate().certificate + curve.certificate, curve.key), "is not the private key"))
      << "the server's own certificate must be the first one";
  EXPECT_TRUE(has(why(curve.certificate, curve.certificate), "its.key: expected the private key of"));
  EXPECT_TRUE(has(why("hello", curve.key), "its.pem: expected a certificate"));
  EXPECT_EQ(why(curve.certificate, curve.key), "accepted");
  EXPECT_EQ(why(rsa.certificate + curve.certificate, rsa.key), "accepted");
}

TEST_F(Tls, TheTimesOfTheWholeChainAreReported) {
  constexpr long day_s = 86'400;
  const Certificate own("EC", -2 * day_s, 60 * day_s);
  const Certificate issuer("RSA", -day_s, 30 * day_s);
  start();
  const std::int64_t now_s = std::time(nullptr);
  EXPECT_NEAR(static_cast<double>(server->stats().certificate_begin_s), static_cast<double>(now_s - 3'600), 600);
  EXPECT_NEAR(static_cast<double>(server->stats().certificate_end_s), static_cast<double>(now_s + 3'600), 600);

  ServerPolicy policy = settings;
  Certificate chain = own;
  chain.certificate += issuer.certificate;
  policy.tls = context(chain);
  server->apply(policy);
  EXPECT_TRUE(eventually([&] { return server->stats().certificate_end_s > now_s + day_s; }));
  EXPECT_NEAR(static_cast<double>(server->stats().certificate_begin_s), static_cast<double>(now_s - day_s), 600);
  EXPECT_NEAR(static_cast<double>(server->stats().certificate_end_s), static_cast<double>(now_s + 30 * day_s), 600);

  policy.tls = context(Certificate("EC", -2 * day_s, -day_s));
  server->apply(policy);
  EXPECT_TRUE(eventually([&] { return server->stats().certificate_end_s < now_s; })) << "an expired one is taken";
  policy.tls = nullptr;
  server->apply(policy);
  EXPECT_TRUE(eventually([&] { return server->stats().certificate_end_s == 0; }));
}

TEST_F(Tls, ClientsAreSentToOtherNodes) {
  use_shards(3);
  start();
  TlsClient before(server->port());
  open(before);
  server->refuse_clients("the disk is \"full\"");
  for (int i = 0; i < 12; ++i) {
    TlsClient one(server->port());
    one.send(upgrade_request());
    const std::string answer = one.read_until("\"}");
    EXPECT_EQ(answer.rfind("HTTP/1.1 503 Service Unavailable\r\n", 0), 0U) << answer;
    EXPECT_NE(answer.find("\r\nRetry-After: "), std::string::npos) << answer;
    EXPECT_NE(answer.find(R"("message":"the disk is \"full\"")"), std::string::npos) << answer;
    TlsClient reader(server->port());
    reader.send(get("/healthz"));
    EXPECT_NE(reader.read_until("}").find("{\"ok\":true}"), std::string::npos) << "HTTP requests go on";
  }
  before.send(kPing);
  EXPECT_NE(before.read_until(kPongText).find(kPongText), std::string::npos) << "open connections stay";
  EXPECT_EQ(server->stats().refused, 0U) << "no limit was reached";
  server->refuse_clients("");
  TlsClient after(server->port());
  open(after);
}

}  // namespace
}  // namespace inkmesh::server::test::tls_test
