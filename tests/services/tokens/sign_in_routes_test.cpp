#include "services/tokens/sign_in_routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/sign_in.h"
#include "base/json_writer.h"
#include "config/config_values.h"
#include "services/tokens/revocation_calls.h"
#include "services/yjs/room_name.h"
#include "wiring/dispatch.h"

namespace inkmesh::node::sign_in_routes_test {
namespace {

using testing::HasSubstr;

constexpr ConnId kConn = conn_as(ConnKind::http, 9);
constexpr std::int64_t kStart = 1'798'761'600;  // 2027-01-01
constexpr std::int64_t kDay = 86'400;
const std::string kSecret(40, 's');

/// Settings whose key file exists as long as the object.
struct Auth : AuthSettings {
  Auth() {
    std::string file = testing::TempDir() + "inkmesh-secret-XXXXXX";
    close(mkstemp(file.data()));
    std::ofstream(file) << kSecret;
    keys = {{"k1", TokenAlgorithm::hs256, file}};
    sign_in = SignInSettings{"k1", 365, "X-User"};
  }
  Auth(const Auth&) = delete;
  Auth& operator=(const Auth&) = delete;
  ~Auth() {
    unlink(keys.front().file.c_str());
  }
};

/// As a back end signs it. `claims` follow a comma.
std::string app_token(std::int64_t now_s, std::int64_t ttl_s, const std::string& claims) {
  const std::string times = R"("iat":)" + std::to_string(now_s) + R"(,"exp":)" + std::to_string(now_s + ttl_s);
  return access::sign_token(R"({"aud":"inkmesh",)" + times + ',' + claims + '}', TokenAlgorithm::hs256, kSecret, "k1");
}

std::string token_in(const server::HttpResponse& answer) {
  constexpr std::string_view start = R"({"token":")";
  if (answer.status != 201) return {};
  return answer.body.substr(start.size(), answer.body.find('"', start.size()) - start.size());
}

/// A node's routes and revocations, without its core.
class Node {
 public:
  explicit Node(const AuthSettings& auth, std::size_t names_max = kRevokedNamesMax)
      : tokens(std::make_shared<access::TokenChecker>(auth, known)),
        calls_(
            *known, [this](ConnId, server::HttpResponse&& answer) { answer_ = std::move(answer); }, names_max) {
    known->mark_complete();
  }

  server::HttpResponse call(const std::string& method, const std::string& target, const std::string& token,
                            std::string body = {}, std::string vouched_user = {}) {
    const auto allowed = access::access_with(tokens.get(), token.empty() ? std::nullopt : std::optional(token), now_s);
    if (!token.empty() && std::holds_alternative<std::string>(allowed))
      return {401, {}, std::get<std::string>(allowed), {}};
    server::HttpRequest request{kConn, method, target, std::move(body)};
    if (const auto* given = std::get_if<access::Access>(&allowed)) request.access = *given;
    request.tokens = tokens;
    request.now_s = now_s;
    request.vouched_user = std::move(vouched_user);
    server::HttpAction action = route(std::move(request));
    if (auto* answer = std::get_if<server::HttpResponse>(&action)) return *answer;
    if (const auto revoke = calls_.begin(service_request<RevocationCall>(std::move(action)), now_s)) {
      made.push_back(revoke->revocation);
      known->add(revoke->revocation);
      calls_.take(SendAck{kConn, 0, kDeletionsChannel, "ws1~00000000", 1, 1, 1});
    }
    return answer_;
  }

  server::HttpResponse link(const std::string& token, const std::string& channel, const std::string& more = {}) {
    return call("POST", "/links", token, R"({"channel":")" + channel + R"(","right":"write")" + more + '}');
  }
  std::string invite(const std::string& user) const {
    return access::sign_invitation(*tokens, user, now_s).text;
  }
  /// Null: it is refused.
  access::TokenPtr accepted(const std::string& token) const {
    const auto checked = tokens->check(token, now_s);
    return std::holds_alternative<std::string>(checked) ? nullptr : std::get<access::TokenPtr>(checked);
  }

  const std::shared_ptr<access::Revocations> known = std::make_shared<access::Revocations>();
  const std::shared_ptr<const access::TokenChecker> tokens;
  std::int64_t now_s = kStart;
  std::vector<Revocation> made;  ///< at this node

 private:
  server::HttpResponse answer_;
  RevocationCalls calls_;
};

std::string board_of(const std::string& user, const std::string& name = "plan") {
  return "drawing_" + access::prefix_of(user) + name;
}

TEST(SignInRoutes, ThePrefixOfAPersonNeverChanges) {
  EXPECT_EQ(access::prefix_of("ann"), "vbji23uia4pvl2u5-");
  EXPECT_EQ(access::list_of("ann"), "boards:vbji23uia4pvl2u5");
  EXPECT_EQ(access::link_id("drawing_vbji23uia4pvl2u5-0123456789abcdef", Right::write), "ywHGPq8nHL_uRiOC");
}

TEST(SignInRoutes, OthersSeeAMailAddressWithoutItsDomain) {
  const Auth auth;
  Node node(auth);
  const auto name_for = [&](const char* user) {
    return node.accepted(token_in(node.call("POST", "/sign-in", {}, {}, user)))->user->name;
  };
  EXPECT_EQ(name_for("j.lee@staff.example.org"), "j.lee");
  EXPECT_EQ(name_for("@lee"), "@lee");
}

TEST(SignInRoutes, ABadBodyIsRefusedWithItsField) {
  const Auth auth;
  Node node(auth);
  const std::string admin = app_token(kStart, 60, R"("channels":{"*":"admin"})");
  for (const auto& [body, error] : std::vector<std::pair<std::string, std::string>>{
           {"", "expected an object"},
           {"channel=a&right=read", "expected an object"},
           {R"({"channel":"a","right":"read")", "not valid JSON"},
           {R"({"channel":"a","right":"read"}{})", "not valid JSON"},
           {R"({"right":"read"})", "either channel or room"},
           {R"({"channel":"a","room":"a","right":"read"})", "either channel or room"},
           {R"({"channel":"a","channel":"b","right":"read"})", "channel twice"},
           {R"({"channel":["a"],"right":"read"})", "channel must be a string"},
           {R"({"channel":"a*","right":"read"})", "channel must be 1 to 128"},
           {R"({"channel":"*","right":"read"})", "channel must be 1 to 128"},
           {R"({"channel":"inkmesh:deletions","right":"read"})", "channel must be 1 to 128"},
           {R"({"room":"a*","right":"read"})", "must not end in *"},
           {R"({"room":"a\u002a","right":"read"})", "must not end in *"},
           {R"({"room":"","right":"read"})", "room must be 1 to 1000"},
           {R"({"room":"\ud800","right":"read"})", "room must be a string"},
           {R"({"channel":"a"})", "right must be read or write"},
           {R"({"channel":"a","right":"admin"})", "right must be read or write"},
           {R"({"channel":"a","right":"read","reset":"yes"})", "reset must be true or false"},
           {R"({"channel":"a","right":"read","rest":true})", "unknown field rest: did you mean reset?"},
           {R"({"link":7})", "link must be a string"},
           {R"({"link":"a.b.c","reset":true})", "the body has reset"},
       }) {
    const server::HttpResponse answer = node.call("POST", "/links", admin, body);
    EXPECT_EQ(answer.status, 400) << body;
    EXPECT_THAT(answer.body, HasSubstr(error)) << body;
  }
  EXPECT_EQ(node.call("GET", "/links", admin).status, 405);
  EXPECT_EQ(node.call("POST", "/links?reset=true", admin, R"({"channel":"a","right":"read"})").status, 400);
  EXPECT_EQ(
      node.call("POST", "/links", admin, "\xEF\xBB\xBF{\"channel\":\"a\",\"room\":null,\"right\":\"read\"}").status,
      201);
}

TEST(SignInRoutes, TheLongestRoomGetsALinkOrARefusalButNoTokenThatFails) {
  const Auth auth;
  Node node(auth);
  const std::string admin = app_token(kStart, 60, R"("channels":{"*":"admin"})");
  const auto ask = [&](char c) {
    return node.call("POST", "/links", admin, R"({"right":"read","room":)" + json_string(std::string(1000, c)) + '}');
  };
  EXPECT_NE(node.accepted(token_in(ask('"'))), nullptr);
  EXPECT_THAT(ask('\1').body, HasSubstr("longer than 8192 bytes"));
}

TEST(SignInRoutes, WithoutTheSettingNothingIsSigned) {
  Auth auth;
  const std::string ann = Node(auth).invite("ann");
  auth.sign_in.reset();
  Node node(auth);
  EXPECT_EQ(node.link(ann, board_of("ann")).status, 409);
  EXPECT_EQ(node.call("POST", "/sign-in/renew", ann).status, 409);
  EXPECT_EQ(node.call("POST", "/sign-in", {}, {}, "ann").status, 409);
  EXPECT_EQ(node.call("GET", "/access", {}).body, R"({"auth":true,"sign_in":"off"})");
}

TEST(SignInRoutes, ARevokedTokenStaysRefusedForItsWholeLife) {
  Auth auth;
  auth.sign_in.reset();
  Node node(auth);
  const std::string rights = R"("channels":{"*":"admin"})";
  const std::string dated = app_token(kStart - 1, 9'000 * kDay, R"("sub":"bob",)" + rights);
  const std::string undated = access::sign_token(R"({"aud":"inkmesh","exp":9000000000,"sub":"bob",)" + rights + '}',
                                                 TokenAlgorithm::hs256, kSecret, "k1");
  const std::string body = R"({"sub":"bob","before":"2027-01-01","until":"2027-01-02"})";
  ASSERT_EQ(node.call("POST", "/revocations", app_token(kStart, 60, rights), body).status, 201);
  node.now_s += 8'000 * kDay;
  EXPECT_EQ(node.call("GET", "/access", dated).body, access::kRevoked);
  EXPECT_EQ(node.call("GET", "/access", undated).body, access::kUndated);
  EXPECT_NE(node.accepted(app_token(node.now_s, 60, R"("sub":"bob",)" + rights)), nullptr);
}

TEST(SignInRoutes, APersonAdministersHerListAlsoWithAnOlderToken) {
  const Auth auth;
  const std::string rights =
      R"("channels":{")" + board_of("ann", "*") + R"(":"admin",")" + access::list_of("ann") + R"(":"write"})";
  const auto right_with = [&](const std::string& claims) {
    return Node(auth).accepted(app_token(kStart, 60, claims + rights))->rights->on(access::list_of("ann"));
  };
  EXPECT_EQ(right_with(R"("sub":"ann","inkmesh_sign_in":"invitation",)"), Right::admin);
  EXPECT_EQ(right_with(R"("sub":"ann",)"), Right::write);
}

TEST(SignInRoutes, AccessTellsTheRightOfStrangersToOneDrawing) {
  Auth auth;
  auth.anonymous.add("drawing_open*", Right::write);
  auth.anonymous.add("yjs:news", Right::read);
  auth.anonymous.add("mine", Right::admin);
  Node node(auth);
  EXPECT_EQ(node.call("GET", "/access?channel=drawing_open7", {}).body,
            R"({"auth":true,"sign_in":"proxy","anonymous":"write"})");
  EXPECT_THAT(node.call("GET", "/access?room=news", {}).body, HasSubstr(R"("anonymous":"read")"));
  EXPECT_THAT(node.call("GET", "/access?channel=drawing_7", {}).body, HasSubstr(R"("anonymous":"none")"));
  EXPECT_EQ(node.call("GET", "/access?channel=a&room=a", {}).status, 400);
  EXPECT_EQ(node.link({}, "mine").status, 401);
}

TEST(SignInRoutes, TheClusterFileRevokesAPersonWithHerLinks) {
  Auth auth;
  Node before(auth);
  const std::string link = token_in(before.link(before.invite("ann"), board_of("ann")));
  const std::string other = token_in(before.link(before.invite("bob"), board_of("bob")));
  auth.revoked = {{"", "ann", 0}};
  Node node(auth);
  EXPECT_EQ(node.accepted(link), nullptr);
  EXPECT_NE(node.accepted(other), nullptr);
  EXPECT_EQ(node.call("POST", "/sign-in", {}, {}, "ann").status, 403);
}

TEST(SignInRoutes, OtherValuesOfItsClaimsNeitherGrantNorRestrict) {
  const Auth auth;
  Node node(auth);
  for (const char* claim : {R"("inkmesh_by":7)", R"("inkmesh_by":"ann")", R"("inkmesh_sign_in":true)",
                            R"("inkmesh_sign_in":"invitation")"}) {
    const std::string token = app_token(kStart, 60, R"("sub":"ann","channels":{"a":"write"},)" + std::string(claim));
    EXPECT_NE(node.accepted(token), nullptr) << claim;
    EXPECT_EQ(node.call("POST", "/sign-in/renew", token).status, 403) << claim;
  }
}

TEST(SignInRoutes, AResetEndsTheLinksOfANodeWhoseClockIsAhead) {
  const Auth auth;
  Node ahead(auth);
  Node behind(auth);
  const std::string ann = behind.invite("ann");
  ahead.now_s += 2 * access::kClockToleranceS;
  const std::string link = token_in(ahead.link(ann, board_of("ann")));
  ASSERT_NE(behind.accepted(link), nullptr);
  EXPECT_NE(behind.accepted(token_in(behind.link(ann, board_of("ann"), R"(,"reset":true)"))), nullptr);
  EXPECT_EQ(behind.accepted(link), nullptr);
}

TEST(SignInRoutes, ResetsAreLimitedAndLeaveRoomForRevokingAPerson) {
  const Auth auth;
  Node node(auth, std::size_t{2} * (kResetsPerDay + 2));
  const std::string ann = node.invite("ann");
  const std::string bob = node.invite("bob");
  const auto reset = [&](const std::string& token, const std::string& channel) {
    return node.link(token, channel, R"(,"reset":true)").status;
  };
  for (std::uint32_t i = 0; i < kResetsPerDay; ++i)
    ASSERT_EQ(reset(ann, board_of("ann", std::to_string(i))), 201) << i;
  EXPECT_EQ(reset(ann, board_of("ann", "other")), 429);
  EXPECT_NE(node.accepted(token_in(node.link(ann, board_of("ann")))), nullptr);
  EXPECT_EQ(reset(bob, board_of("bob")), 201);
  node.now_s += kDay;
  EXPECT_EQ(reset(ann, board_of("ann")), 201);
  EXPECT_EQ(reset(bob, board_of("bob")), 429);
  const std::string admin = app_token(node.now_s, 60, R"("channels":{"*":"admin"})");
  EXPECT_EQ(reset(admin, board_of("bob")), 201);
  EXPECT_EQ(node.call("POST", "/revocations", admin, R"({"sub":"ann","before":"2027-01-02"})").status, 201);
}

// ---- any order of calls ---------------------------------------------------------------------------------------------

struct Place {
  std::string name;
  bool is_room;
  std::string owner;  ///< empty: nobody

  Channel drawing() const {
    return is_room ? yjs::drawing_of_room(name) : name;
  }
};

/// What the test knows about a token, without reading it.
struct Held {
  std::string text;
  std::map<std::size_t, Right> rights;  ///< by the index of a place
  std::string user;                     ///< of the token at the root
  std::string id;                       ///< the same
  bool is_personal = false;
  bool is_invited = false;
  std::int64_t root_s = 0;  ///< when the token at the root was signed
  std::int64_t expires_s = 0;
  std::string kind = {};  ///< of a link: its drawing and right
  /// Its node had not received the last reset, so it may be one of the links which that reset ends.
  bool may_be_reset = false;
  bool is_reset = false;
  std::string named = {};         ///< of a link to which a person has added her name
  std::int64_t named_root_s = 0;  ///< her revocations count from this time on
  /// She was revoked and invited again after the link was made, so the link has her `iat`, and may outlive a reset by up to an hour.
  bool may_outlive_reset = false;
};

/// Three nodes whose clocks differ and which receive revocations late, and people who try every call with every token.
class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed) {
    auth_.sign_in->days = pick<std::uint32_t>({1, 30, 365, kSignInDaysMax});
    for (const std::string& user : users_) {
      const std::string name = access::prefix_of(user);
      places_.push_back({"drawing_" + name + "a", false, user});
      places_.push_back({"drawing_" + name + "ab", false, user});
      places_.push_back({"drawing_u::" + name + "a", false, user});
      places_.push_back({name + "a", true, user});
      places_.push_back({name + "a*b", true, user});
      places_.push_back({access::list_of(user), false, user});
      places_.push_back({"drawing_" + name.substr(0, 16), false, ""});
      places_.push_back({name + "a", false, ""});
    }
    places_.push_back({"drawing_demo", false, ""});
    places_.push_back({"demo", true, ""});
    for (int i = 0; i < 3; ++i) {
      nodes_.push_back(std::make_unique<Node>(auth_));
      skews_.push_back(pick<std::int64_t>({0, 0, -30, 30}));
    }
    set_clocks();
  }

  void step() {
    Node& node = *nodes_[below(nodes_.size())];
    const std::size_t choice = held_.empty() ? 0 : below(20);
    if (choice < 3) return sign_in(node);
    if (choice < 4) return sign_as_back_end(node);
    if (choice < 6) return renew(node, pick(held_));
    if (choice < 8) return add_name(node, pick(held_), pick(held_));
    if (choice < 14) return link(node, pick(held_));
    if (choice < 15) return revoke(node);
    if (choice < 18) return wait(pick<std::int64_t>({1, 5, 70, 3'000, kDay, 10 * kDay}));
    spread_and_check();
    if (choice == 19 && below(3) == 0) {
      now_s_ += pick<std::int64_t>({100, 350, 720}) * kDay;
      spread_and_check();
    }
  }

  void spread_and_check() {
    set_clocks();
    for (const auto& from : nodes_) {
      for (const Revocation& revocation : std::exchange(from->made, {})) {
        for (const auto& to : nodes_)
          to->known->add(revocation);
      }
    }
    spread_s_ = now_s_;
    for (const Held& held : held_)
      check(*nodes_[below(nodes_.size())], held);
  }

  std::map<std::string, int> seen;

 private:
  std::size_t below(std::size_t count) {
    return random_() % count;
  }
  template <typename Value>
  Value pick(const std::vector<Value>& values) {
    return values[below(values.size())];
  }
  void set_clocks() {
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      nodes_[i]->now_s = now_s_ + skews_[i];
  }
  /// No node is cut off for more than a month.
  void wait(std::int64_t seconds) {
    if (now_s_ + seconds > spread_s_ + 30 * kDay) spread_and_check();
    now_s_ += seconds;
    set_clocks();
  }
  std::int64_t longest(const Node& node) const {
    return node.now_s + auth_.sign_in->days * kDay;
  }

  void sign_in(Node& node) {
    const std::string user = pick(users_);
    const bool is_invited = below(2) == 0;
    const std::string text = is_invited ? node.invite(user) : token_in(node.call("POST", "/sign-in", {}, {}, user));
    ASSERT_TRUE(!text.empty() || revoked_[user] > node.now_s);
    if (text.empty()) return;
    Held held{text, {}, user, {}, true, is_invited, node.now_s, is_invited ? longest(node) : node.now_s + 3'600};
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (places_[i].owner == user) held.rights[i] = Right::admin;
    }
    held_.push_back(held);
  }

  void sign_as_back_end(const Node& node) {
    const std::size_t at = below(places_.size());
    const Place& place = places_[at];
    const Right right = pick<Right>({Right::write, Right::admin, Right::admin});
    Held held{{}, {{at, right}}, pick<std::string>({"", "ann"}), pick<std::string>({"", "laptop"})};
    held.root_s = node.now_s;
    held.expires_s = node.now_s + pick<std::int64_t>({3'600, 30 * kDay});
    std::string claims = json_string(place.is_room ? "rooms" : "channels") + ":{" + json_string(place.name) + ':' +
                         json_string(name_of(right)) + '}';
    claims += R"(,"sub":)" + json_string(held.user) + R"(,"jti":)" + json_string(held.id);
    held.text = app_token(node.now_s, held.expires_s - node.now_s, claims);
    held_.push_back(held);
  }

  void renew(Node& node, Held held) {
    const int expected = node.accepted(held.text) == nullptr ? 401 : held.is_invited ? 201 : 403;
    const server::HttpResponse answer = node.call("POST", "/sign-in/renew", held.text);
    ASSERT_EQ(answer.status, expected) << answer.body;
    if (answer.status != 201) return;
    ++seen[is_revoked(held) ? "renewed before the news" : "renewed"];
    held.text = token_in(answer);
    held.expires_s = longest(node);
    held_.push_back(held);
  }

  void link(Node& node, Held held) {
    const std::size_t at = below(3) == 0
                               ? below(places_.size())
                               : std::next(held.rights.begin(), static_cast<int>(below(held.rights.size())))->first;
    const Place& place = places_[at];
    const Right right = pick<Right>({Right::read, Right::write});
    const std::string kind = place.drawing() + ' ' + std::string(name_of(right));
    const bool has_news = node.tokens->revoked_before(access::link_id(place.drawing(), right)) >= reset_s_[kind];
    // Without the news, only the clock orders two resets.
    const bool resets = below(3) == 0 && (has_news || node.now_s >= reset_s_[kind]);
    JsonWriter body;
    body.begin_object().member(place.is_room ? "room" : "channel", place.name).member("right", name_of(right));
    const bool is_admin = held.rights.count(at) != 0 && held.rights[at] == Right::admin;
    const int expected = node.accepted(held.text) == nullptr ? 401 : is_admin ? 201 : 403;
    const server::HttpResponse answer =
        node.call("POST", "/links", held.text, body.member("reset", resets).end_object().take());
    ASSERT_EQ(answer.status, expected) << answer.body;
    ++seen[answer.status == 201 ? (is_revoked(held) ? "linked before the news" : "linked")
                                : (held.kind.empty() ? "refused" : "refused to a link")];
    if (answer.status != 201) return;
    if (resets) {
      reset_s_[kind] = node.made.back().before_s;
      for (Held& earlier : held_)
        earlier.is_reset = earlier.is_reset || earlier.kind == kind;
    }
    const std::int64_t expires_s = held.is_personal ? longest(node) : std::min(longest(node), held.expires_s);
    held_.push_back({token_in(answer),
                     {{at, right}},
                     held.user,
                     held.id,
                     false,
                     false,
                     held.root_s,
                     expires_s,
                     kind,
                     !has_news && !resets});
  }

  void add_name(Node& node, const Held& person, Held held) {
    const access::TokenPtr link = node.accepted(held.text);
    const bool is_allowed = person.is_personal && link != nullptr && link->user == nullptr;
    const int expected = node.accepted(person.text) == nullptr ? 401 : is_allowed ? 201 : 403;
    if (expected == 201 && held.kind.empty()) return;  // the model has one `user` for each token that can make links
    const auto answer = node.call("POST", "/links", person.text, R"({"link":")" + held.text + "\"}");
    ASSERT_EQ(answer.status, expected) << answer.body;
    if (answer.status != 201) return;
    ++seen["named"];
    held.text = token_in(answer);
    held.expires_s = std::min({node.now_s + 3'600, held.expires_s, person.expires_s});
    held.named = person.user;
    held.may_outlive_reset = link->issued_s < revoked_[person.user];
    // With the link's `iat`, it also ends with a revocation that his own token is too new for.
    held.may_be_reset = held.may_be_reset || held.may_outlive_reset;
    held.named_root_s = held.may_outlive_reset ? person.root_s : link->issued_s;
    held_.push_back(held);
  }

  /// Some operators give an `until` at which the tokens have not expired.
  void revoke(Node& node) {
    const bool of_id = below(4) == 0;
    const std::string name = of_id ? "laptop" : pick(users_);
    JsonWriter body;
    body.begin_object().member(of_id ? "jti" : "sub", name).member("before", config::format_time(node.now_s + 1));
    if (below(2) == 0) body.member("until", config::format_time(node.now_s + 60));
    const std::string admin = app_token(node.now_s, 60, R"("channels":{"*":"admin"})");
    ASSERT_EQ(node.call("POST", "/revocations", admin, body.end_object().take()).status, 201);
    revoked_[name] = std::max(revoked_[name], node.now_s + 1);
  }

  bool is_revoked(const Held& held) {
    return held.root_s < revoked_[held.user] || held.root_s < revoked_[held.id] ||
           held.named_root_s < revoked_[held.named];
  }

  void check(const Node& node, const Held& held) {
    const access::TokenPtr token = node.accepted(held.text);
    const bool has_expired = node.now_s > held.expires_s + access::kClockToleranceS;
    if (held.is_reset && held.may_outlive_reset && !has_expired) return;
    if (is_revoked(held) || held.is_reset || has_expired) {
      ++seen[has_expired ? "expired" : held.is_reset ? "reset" : held.kind.empty() ? "revoked" : "revoked with her"];
      ASSERT_EQ(token, nullptr) << held.text;
      return;
    }
    ASSERT_TRUE(token != nullptr || held.may_be_reset) << held.text;
    if (token == nullptr) return;
    ++seen["valid"];
    const access::Access client{token, token->rights};
    ASSERT_FALSE(client.may(Right::read, {}));
    ASSERT_TRUE(held.kind.empty() || (client.user_id() == held.named && !access::is_personal(*token)));
    for (std::size_t i = 0; i < places_.size(); ++i) {
      const Place& place = places_[i];
      const access::Access there = place.is_room ? client.to_room(place.name, place.drawing()) : client;
      ASSERT_EQ(there.rights->on(place.drawing()), held.rights.count(i) == 0 ? Right::none : held.rights.at(i))
          << place.name;
      // A back end's right on a room is for its document, and not for the raw strokes of its channel.
      if (place.is_room) {
        ASSERT_EQ(client.rights->on(place.drawing()), Right::none);
      }
    }
  }

  std::mt19937_64 random_;
  Auth auth_;
  const std::vector<std::string> users_ = {"ann", "Ann", "ann*"};
  std::vector<Place> places_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::int64_t> skews_;
  std::int64_t now_s_ = kStart;
  std::int64_t spread_s_ = kStart;
  std::vector<Held> held_;
  std::map<std::string, std::int64_t> revoked_;  ///< the latest `before`, by user or id
  std::map<std::string, std::int64_t> reset_s_;  ///< the same, by the kind of link
};

/// INKMESH_SEEDS sets the number of seeds.
TEST(SignInRoutes, NoOrderOfCallsGivesATokenMoreThanItsShare) {
  const char* const seeds = getenv("INKMESH_SEEDS");
  std::set<std::string> seen;
  for (std::uint64_t seed = 1; seed <= (seeds == nullptr ? 60 : std::stoull(seeds)) && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed);
    for (int i = 0; i < 150 && !HasFailure(); ++i)
      world.step();
    world.spread_and_check();
    for (const auto& [what, count] : world.seen)
      seen.insert(what);
  }
  EXPECT_THAT(seen, testing::ElementsAre("expired", "linked", "linked before the news", "named", "refused",
                                         "refused to a link", "renewed", "renewed before the news", "reset", "revoked",
                                         "revoked with her", "valid"));
}

}  // namespace
}  // namespace inkmesh::node::sign_in_routes_test
