// HTTP: the functions without sockets, then requests to a running server.
#include <ctime>
#include <thread>

#include "server/http.h"
#include "server/limits.h"
#include "server_fixture.h"

namespace inkmesh::server::test::http_test {
namespace {

std::string get(const std::string& target, const std::string& more = "", const std::string& method = "GET") {
  return method + " " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + more + "\r\n";
}

TEST(HttpErrors, MessagesAreEscaped) {
  EXPECT_EQ(error_json(404, "no \"x\"\n"), R"({"type":"error","code":"not_found","message":"no \"x\"\u000a"})");
}

TEST(HttpRoute, ThePathEndsAtTheQuery) {
  EXPECT_EQ(path_of("/a/b?c=/d?e"), "/a/b");
  EXPECT_EQ(path_of("/"), "/");
  EXPECT_EQ(path_of(""), "");
}

TEST(HttpRoute, AWholeAddressNamesTheHost) {
  EXPECT_EQ(host_of("/a", "x:80"), "x:80");
  EXPECT_EQ(host_of("HTTP://draw.example:8081/a", "x"), "draw.example:8081");
  EXPECT_EQ(host_of("https://draw.example?a=/b", "x"), "draw.example");
  EXPECT_EQ(path_of("HTTP://draw.example/a?b"), "/a");
  EXPECT_EQ(path_of("http://draw.example?a=/b"), "/");
}

TEST(HttpErrors, DatesAreThoseOfHttp) {
  EXPECT_EQ(http_date(784'111'777), "Sun, 06 Nov 1994 08:49:37 GMT");
  EXPECT_EQ(http_date(4'107'542'399), "Sun, 28 Feb 2100 23:59:59 GMT");
}

/// The status of the refusal; 0: the client may delete `named`.
int status_of_deletion(const HttpRequest& request, const Channel& named) {
  const auto asked = request.allow(DeleteChannel{1, 0, named});
  const auto* const refusal = std::get_if<HttpResponse>(&asked);
  return refusal == nullptr ? 0 : refusal->status;
}

TEST(HttpRights, ARequestWithoutAnAccessMayDoNothing) {
  HttpRequest request;
  EXPECT_EQ(status_of_deletion(request, "plan"), 401);
  request.access = {};  // of a cluster without `auth`
  EXPECT_EQ(status_of_deletion(request, "plan"), 0);
}

TEST(HttpRights, CountForTheChannelThatTheRequestNames) {
  HttpRequest request;
  const auto rights = std::make_shared<Rights>();
  rights->add("plan", Right::admin);
  request.access.rights = rights;
  EXPECT_EQ(status_of_deletion(request, "plan"), 0);
  EXPECT_EQ(status_of_deletion(request, "other"), 401);
}

TEST(HttpRoute, WebSocketKeysAreSixteenBytesInBase64) {
  EXPECT_TRUE(valid_websocket_key("dGhlIHNhbXBsZSBub25jZQ=="));
  for (const char* bad : {"", "dGhlIHNhbXBsZSBub25jZQ=", "dGhlIHNhbXBsZSBub25jZQ===", "dGhlIHNhbXBsZSBub25j Q==",
                          "dGhlIHNhbXBsZSBub25jZQA="}) {
    EXPECT_FALSE(valid_websocket_key(bad)) << bad;
  }
}

TEST(HttpRoute, AnswersHealthzAndFilesAndLeavesTheRest) {
  HttpResponse page;
  page.body = "<html>";
  page.content_type = "text/html";
  page.headers = {{"ETag", "\"a1\""}};
  HttpResponse small = page;
  small.body = "gz";
  const HttpFiles files = [&](const std::string& path, bool gzip) {
    return path == "/" ? (gzip ? &small : &page) : nullptr;
  };

  EXPECT_EQ(find_page("/?board=abc", {}, files)->body, "<html>");
  for (const char* accepted : {"gzip", "br, gzip;q=0.5", "deflate,gzip ; q=1.0"})
    EXPECT_EQ(find_page("/", accepted, files)->body, "gz") << accepted;
  for (const char* accepted : {"", "br", "gzip;q=0", "gzip;q=0.000, br;q=1"})
    EXPECT_EQ(find_page("/", accepted, files)->body, "<html>") << accepted;
  EXPECT_FALSE(find_page("/status", {}, files));
  EXPECT_FALSE(find_page("/status", {}, HttpFiles()));
}

TEST(HttpRoute, APageIsOneFileIfItsAddressSaysSo) {
  HttpResponse page;
  page.body = "page";
  HttpResponse whole;
  whole.body = "whole page";
  const HttpFiles files = [&](const std::string& path, bool) {
    return path == "/" || path == "/licenses.txt" ? &page : path == "/?whole=1" ? &whole : nullptr;
  };
  for (const char* address : {"/?whole=1", "/?board=a&whole=1", "/?whole=1&board=a"})
    EXPECT_EQ(find_page(address, {}, files)->body, "whole page") << address;
  for (const char* address : {"/", "/?board=whole", "/?whole=10", "/licenses.txt?whole=1"})
    EXPECT_EQ(find_page(address, {}, files)->body, "page") << address;
}

class Http : public ServerTest {
 protected:
  Http() {
    stop_clock();
  }

  std::string answer_to(const std::string& request) {
    RawClient one = client();
    one.send_raw(request);
    return one.read_all();
  }
  static std::string body_of(const std::string& answer) {
    const auto at = answer.find("\r\n\r\n");
    return at == std::string::npos ? "no answer" : answer.substr(at + 4);
  }
  static bool has(const std::string& answer, const std::string& part) {
    return answer.find(part) != std::string::npos;
  }
};

TEST_F(Http, TheServerAnswersHealthz) {
  start();
  const std::string answer = answer_to(get("/healthz"));
  EXPECT_EQ(answer.rfind("HTTP/1.1 200 OK\r\n", 0), 0U) << answer;
  EXPECT_TRUE(has(answer, "Connection: close\r\n")) << answer;
  EXPECT_TRUE(has(answer, "Content-Length: 11\r\n")) << answer;
  EXPECT_EQ(body_of(answer), R"({"ok":true})");
}

TEST_F(Http, FilesHaveTheirHeadersAndHeadHasNoBody) {
  HttpResponse page;
  page.content_type = "text/html; charset=utf-8";
  page.body = std::string(600'000, 'w');
  page.headers = {{"X-Content-Type-Options", "nosniff"}};
  files = [&](const std::string& path, bool /*gzip*/) { return path == "/" ? &page : nullptr; };
  start();
  const std::string answer = answer_to(get("/?board=abc"));
  EXPECT_TRUE(has(answer, "X-Content-Type-Options: nosniff\r\n"));
  EXPECT_TRUE(has(answer, "Content-Type: text/html; charset=utf-8\r\n"));
  EXPECT_EQ(body_of(answer), page.body);
  const std::string head = answer_to(get("/", "", "HEAD"));
  EXPECT_TRUE(has(head, "Content-Length: 600000\r\n")) << head;
  EXPECT_EQ(body_of(head), "");
}

TEST_F(Http, ASlowDownloadIsNotCutOff) {
  HttpResponse page;
  page.body = std::string(5'000'000, 'w');
  files = [&](const std::string& /*path*/, bool /*gzip*/) { return &page; };
  start();
  RawClient slow = client("127.0.0.1", 4'096);
  slow.send_raw(get("/"));
  std::size_t got = 0;
  // Each step reads more than the kernel buffers, so the server has written meanwhile.
  for (std::size_t step = 1; step <= 6; ++step) {
    while (got < step * 500'000) {
      const std::size_t more = slow.read_some().size();
      ASSERT_GT(more, 0U) << "cut off in step " << step;
      got += more;
    }
    advance_clock(Millis(kHttpWriteMs / 4));
    std::this_thread::sleep_for(kGlance);
  }
  got += slow.read_all().size();
  EXPECT_GT(got, page.body.size());
}

TEST_F(Http, TheNodeAnswersOtherRequests) {
  HttpRequest seen;
  node.on_http = [&](HttpRequest&& request) {
    seen = request;
    std::thread([this, conn = request.conn] {
      HttpResponse response;
      response.status = 201;
      response.body = "{}";
      response.headers = {{"Retry-After", "1"}};
      server->answer(conn, std::move(response));
    }).join();
    return true;
  };
  start();
  const std::string body = R"({"client":"b","op":1,"data":1})";
  const std::string answer = answer_to(
      get("/channels/d/strokes?x=1", "Content-Length: " + std::to_string(body.size()) + "\r\n", "POST").append(body));
  EXPECT_EQ(answer.rfind("HTTP/1.1 201 Created\r\n", 0), 0U) << answer;
  EXPECT_TRUE(has(answer, "Retry-After: 1\r\n"));
  EXPECT_EQ(body_of(answer), "{}");
  EXPECT_TRUE(is_http(seen.conn));
  EXPECT_EQ(seen.method, "POST");
  EXPECT_EQ(seen.target, "/channels/d/strokes?x=1");
  EXPECT_EQ(seen.body, body);
  EXPECT_TRUE(node.look([&] { return node.opened.empty(); })) << "the core knows no connection for an HTTP request";
}

TEST_F(Http, ABusyOrSlowNodeIsA503) {
  std::atomic<int> asked{0};
  node.on_http = [&](HttpRequest&&) { return ++asked > 1; };
  start();
  EXPECT_EQ(answer_to(get("/status")).rfind("HTTP/1.1 503 Service Unavailable\r\n", 0), 0U);
  RawClient waiting = client();
  waiting.send_raw(get("/status"));
  ASSERT_TRUE(eventually([&] { return asked == 2; }));
  advance_clock(Millis(9'800));
  EXPECT_EQ(waiting.read_some(kGlance), "");
  advance_clock(Millis(400));
  EXPECT_EQ(waiting.read_all().rfind("HTTP/1.1 503 Service Unavailable\r\n", 0), 0U);
}

TEST_F(Http, AnAnswerForAClosedConnectionIsDropped) {
  std::atomic<ConnId> asked{0};
  node.on_http = [&](HttpRequest&& request) {
    asked = request.conn;
    return true;
  };
  start();
  {
    RawClient one = client();
    one.send_raw(get("/status"));
    ASSERT_TRUE(eventually([&] { return asked != 0; }));
  }
  server->answer(asked, HttpResponse{});
  server->answer(asked, HttpResponse{});
  EXPECT_EQ(body_of(answer_to(get("/healthz"))), R"({"ok":true})");
}

TEST_F(Http, LargeBodiesAreRefusedUnread) {
  start();
  const std::size_t memory = resident_bytes();
  std::vector<RawClient> senders;
  for (int i = 0; i < 8; ++i) {
    senders.push_back(client());
    senders.back().send_raw(get("/channels/d/strokes", "Content-Length: 32000000\r\n", "POST"));
    const std::string chunk(64'000, 'x');
    for (int k = 0; k < 500 && senders.back().send_some(chunk) > 0; ++k) {
    }
  }
  for (RawClient& one : senders) {
    EXPECT_EQ(one.read_all().rfind("HTTP/1.1 413 Content Too Large\r\n", 0), 0U);
  }
  EXPECT_LT(growth_since(memory), memory_slack(std::size_t{8} << 20U));
  EXPECT_EQ(answer_to(get("/x", "Content-Length: 18446744073709551615\r\n", "POST")).rfind("HTTP/1.1 413 ", 0), 0U);
  EXPECT_EQ(answer_to(get("/x", "Content-Length: -1\r\n", "POST")).rfind("HTTP/1.1 400 ", 0), 0U);
  EXPECT_EQ(answer_to(get("/x", "Transfer-Encoding: chunked\r\n", "POST") + "2000000\r\n").rfind("HTTP/1.1 413 ", 0),
            0U);
}

TEST_F(Http, AConnectionServesManyRequests) {
  HttpResponse page;
  page.body = std::string(300'000, 'w');
  files = [&](const std::string& path, bool /*gzip*/) { return path == "/" ? &page : nullptr; };
  node.on_http = [&](HttpRequest&& request) {
    HttpResponse response;
    response.body = request.method + request.body;
    std::thread([this, conn = request.conn, response]() mutable { server->answer(conn, std::move(response)); }).join();
    return true;
  };
  start();
  const std::string head = " HTTP/1.1\r\nHost: localhost\r\n";
  RawClient one = client();
  one.send_raw("GET /healthz" + head + "\r\n");
  const std::string first = one.read_head();
  EXPECT_TRUE(has(first, "Connection: keep-alive\r\nKeep-Alive: timeout=15\r\n")) << first;
  EXPECT_FALSE(has(first, "Connection: close")) << first;
  // Sent at once, the last one in two parts.
  one.send_raw("GET /" + head + "\r\nPOST /a" + head + "Content-Length: 3\r\n\r\nabcPOST /b" + head);
  std::this_thread::sleep_for(Millis(50));
  one.send_raw("Content-Length: 3\r\nConnection: close\r\n\r\nxyz");
  const std::string rest = one.read_all();
  EXPECT_TRUE(has(rest, page.body + "HTTP/1.1 200 OK\r\n"));
  EXPECT_TRUE(has(rest, "\r\n\r\nPOSTabcHTTP/1.1 200 OK\r\n")) << rest.substr(rest.size() - 500);
  EXPECT_EQ(rest.substr(rest.size() - 7), "POSTxyz");
  EXPECT_TRUE(eventually([&] { return server->stats().handshakes == 0; }));
  EXPECT_EQ(server->stats().accepted, 1U);
}

TEST_F(Http, AWebSocketMayFollowOnTheConnection) {
  start();
  RawClient one = client();
  one.send_raw("HEAD /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
  one.read_head();
  EXPECT_TRUE(one.open().round_trip());
}

TEST_F(Http, IdleConnectionsMakeRoomForNewOnes) {
  settings.limits.handshakes = 20;
  start();
  std::vector<RawClient> idle;
  for (int i = 0; i < 60; ++i) {
    idle.push_back(client());
    idle.back().send_raw("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    EXPECT_TRUE(has(idle.back().read_head(), "200 OK"));
  }
  EXPECT_LE(server->stats().handshakes, 20U);
  EXPECT_EQ(server->stats().refused, 0U);
  EXPECT_TRUE(client().open().round_trip());
}

TEST_F(Http, EachRequestOfAProxyCountsForItsOwnClient) {
  settings.trusted_proxies = {"127.0.0.1"};
  settings.limits.connections_per_address = 1;
  start();
  const auto request = [](const std::string& address) {
    return "HEAD /healthz HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: " + address + "\r\n\r\n";
  };
  RawClient proxy = client();
  RawClient other = client();
  RawClient open = client();
  open.open("X-Forwarded-For: 192.0.2.9\r\n");
  int address = 10;
  for (int i = 0; i < 3; ++i) {
    for (RawClient* one : {&proxy, &other}) {
      one->send_raw(request("192.0.2." + std::to_string(++address)));
      EXPECT_TRUE(has(one->read_head(), "200 OK"));
    }
  }
  proxy.send_raw(request("192.0.2.9"));
  EXPECT_TRUE(has(proxy.read_head(), " 429 ")) << "that client has a connection already";
}

TEST_F(Http, PagesAreSentWithoutFreeMemory) {
  static HttpResponse page;  // the server sends it without a copy, also after this function has ended
  page.body = std::string(9'000'000, 'w');
  files = [&](const std::string& /*path*/, bool /*gzip*/) { return &page; };
  start();
  server->set_free_memory(0, false);
  RawClient stalled = client("127.0.0.1", 4'096);
  stalled.send_raw(get("/"));
  EXPECT_TRUE(has(stalled.read_head(), " 200 "));
  EXPECT_TRUE(body_of(answer_to(get("/"))) == page.body);
}

TEST_F(Http, ALargeFileArrivesWhole) {
  std::string body;
  node.on_http = [&](HttpRequest&& request) {
    body = std::move(request.body);
    std::thread([this, conn = request.conn] { server->answer(conn, HttpResponse{}); }).join();
    return true;
  };
  start();
  std::string file(9'000'000, 'x');
  for (std::size_t i = 0; i < file.size(); i += 997)
    file[i] = static_cast<char>(i);
  const std::string length = "Content-Length: " + std::to_string(file.size()) + "\r\n";
  EXPECT_TRUE(has(answer_to(get("/channels/d/files", length, "POST") + file), "200 OK"));
  EXPECT_TRUE(body == file);
}

TEST_F(Http, OnlyHttp11RequiresAHostHeader) {
  start();
  EXPECT_EQ(body_of(answer_to("GET /healthz HTTP/1.0\r\n\r\n")), R"({"ok":true})");
  EXPECT_EQ(body_of(answer_to("GET /healthz HTTP/1.0\r\nHost: [::1]:8081\r\n\r\n")), R"({"ok":true})");
  const std::string refused = answer_to("GET /healthz HTTP/1.1\r\n\r\n");
  EXPECT_EQ(refused.rfind("HTTP/1.1 400 ", 0), 0U) << refused;
  EXPECT_TRUE(has(refused, "with a Host")) << refused;
}

TEST_F(Http, PlainRequestsToTheWebSocketPathAreRefused) {
  start();
  const std::string answer = answer_to(get("/ws"));
  EXPECT_EQ(answer.rfind("HTTP/1.1 426 Upgrade Required\r\n", 0), 0U) << answer;
  EXPECT_TRUE(has(answer, "Sec-WebSocket-Version: 13\r\n")) << answer;
  EXPECT_TRUE(has(answer, "Upgrade: websocket\r\n")) << answer;
  EXPECT_TRUE(has(answer, "Connection: close, upgrade\r\n")) << answer;
  RawClient one = client();
  one.send_raw("GET /ws HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(has(one.read_head(), "Connection: upgrade\r\n")) << "the connection may be used again";
}

TEST_F(Http, EveryAnswerHasADate) {
  start();
  const auto today = [] { return "\r\nDate: " + http_date(std::time(nullptr)).substr(0, 16); };
  const std::string first_day = today();
  for (const std::string& request : {get("/healthz"), get("/ws"), get("/status"), get("/healthz", "", "POST"),
                                     upgrade_request("/other"), upgrade_request(), std::string("nonsense\r\n\r\n")}) {
    RawClient one = client();
    one.send_raw(request);
    const std::string head = one.read_head();
    EXPECT_TRUE(has(head, first_day) || has(head, today())) << head;
  }
}

TEST_F(Http, TheAnswerToHeadNeverHasABody) {
  start();
  for (const char* target : {"/healthz", "/ws", "/status", "wrong"}) {
    const std::string answer = answer_to(get(target, "", "HEAD"));
    EXPECT_FALSE(has(answer, "Content-Length: 0\r\n")) << answer;
    EXPECT_EQ(body_of(answer), "") << target;
  }
}

TEST_F(Http, UnknownMethodsAre501AndOptionsNamesTheKnownOnes) {
  node.on_http = [&](HttpRequest&& request) {
    std::thread([this, conn = request.conn] { server->answer(conn, HttpResponse{}); }).join();
    return true;
  };
  start();
  EXPECT_EQ(answer_to(get("/healthz", "", "BREW")).rfind("HTTP/1.1 501 ", 0), 0U);
  EXPECT_EQ(answer_to(get("/healthz", "", "PATCH")).rfind("HTTP/1.1 405 ", 0), 0U);
  EXPECT_TRUE(has(answer_to(get("*", "", "OPTIONS")), "Allow: GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS\r\n"));
}

TEST_F(Http, OnlyAClientThatWaitsGets100Continue) {
  node.on_http = [&](HttpRequest&& request) {
    std::thread([this, conn = request.conn] { server->answer(conn, HttpResponse{}); }).join();
    return true;
  };
  start();
  const auto head = [](const std::string& version, const std::string& expect) {
    return "POST /a HTTP/" + version + "\r\nHost: x\r\nExpect: " + expect + "\r\nContent-Length: 3\r\n\r\n";
  };
  RawClient waiting = client();
  waiting.send_raw(head("1.1", "100-Continue"));
  EXPECT_EQ(waiting.read_head().substr(9, 3), "100");
  RawClient old = client();
  old.send_raw(head("1.0", "100-continue"));
  EXPECT_EQ(old.read_some(kGlance), "");
  old.send_raw("abc");
  EXPECT_EQ(old.read_head().substr(9, 3), "200");
  RawClient other = client();
  other.send_raw(head("1.1", "something") + "abc");
  EXPECT_EQ(other.read_head().substr(9, 3), "200");
}

TEST_F(Http, PagesBehindAProxyAreOwnPages) {
  settings.origins = {"https://app.example.org", "file://"};
  settings.own_addresses = {"https://draw.example.org"};
  settings.trusted_proxies = {"127.0.0.8/29"};
  start();
  const auto status = [&](const char* from, const std::string& headers) {
    const std::string more = headers + "X-Forwarded-For: 203.0.113.1\r\n";
    RawClient reader = client(from);
    reader.send_raw(get("/healthz", more));
    const std::string answer = reader.read_head().substr(9, 3);
    return answer + " " + client(from).upgrade("/ws", more).substr(9, 3);
  };
  EXPECT_EQ(status("127.0.0.9", "Origin: https://draw.example.org\r\n"), "200 101");
  EXPECT_EQ(status("127.0.0.1", "Origin: https://draw.example.org\r\n"), "200 101");
  EXPECT_EQ(status("127.0.0.9", "Origin: https://a.example\r\n"), "403 403");
  EXPECT_EQ(status("127.0.0.1", "Origin: file://\r\n"), "200 101");
  EXPECT_EQ(status("127.0.0.1", "Origin: null\r\n"), "403 403");
  const std::string forwarded = "Origin: https://a.example\r\nX-Forwarded-Host: a.example\r\n";
  EXPECT_EQ(status("127.0.0.9", forwarded), "200 101");
  EXPECT_EQ(status("127.0.0.1", forwarded), "403 403") << "this is no trusted proxy";
}

}  // namespace
}  // namespace inkmesh::server::test::http_test
