// What a node decides in a change of the node list, for each thing that it can know of the others.
#include "core/rebalance/list_rules.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <sstream>
#include <string>
#include <vector>

namespace inkmesh::core::list_rules_test {
namespace {

using Elsewhere = ListRules::Elsewhere;
using Link = ContactFacts::Link;
using List = ContactFacts::List;
using Stage = ListProgress::Stage;
using Store = ContactFacts::Store;

/// Each letter is a node. The deciding one is "a".
NodeList list_of(const std::string& letters, unsigned ack) {
  NodeList list{{}, ack, std::min(ack, static_cast<unsigned>(letters.size()))};
  for (const char letter : letters)
    list.nodes.emplace_back(1, letter);
  return list;
}

/// Without words, a node is reachable and intact, has our list in force, and waits with our next one.
ContactFacts facts_from(const std::string& words) {
  ContactFacts facts{Link::reachable, List::ours, Store::intact, Stage::waiting, true};
  std::istringstream stream(words);
  for (std::string word; stream >> word;) {
    if (word == "down")
      facts.link = Link::down;
    else if (word == "unlinked")
      facts.link = Link::unlinked;
    else if (word == "unborn")
      facts = {};
    else if (word == "old_file")
      facts.stage.reset();
    else if (word == "moved")
      facts.stage = Stage::moved;
    else if (word == "taken")
      facts.stage = Stage::taken;
    else if (word == "next")
      facts.in_force = List::next;
    else if (word == "other")
      facts.in_force = List::other;
    else if (word == "resyncing")
      facts.store = Store::resyncing;
    else if (word == "gone_back")
      facts.store = Store::gone_back;
    else if (word == "given_up")
      facts.is_given_up = true;
    else if (word == "agreed")
      facts.has_agreed_list = true;
    else if (word == "removed")
      facts.is_removed = true;
    else if (word == "expects_us")
      facts.says_we_join = true;
    else
      ADD_FAILURE() << "unknown word: " << word;
  }
  return facts;
}

struct Situation {
  Situation(const std::string& before, const std::string& after, unsigned ack,
            const std::map<NodeId, std::string>& words)
      : cluster(list_of(before, ack), "a") {
    cluster.set_next(list_of(after, ack));
    for (const NodeIx node : cluster.contacts())
      facts[node] = facts_from("");
    facts[cluster.self()] = facts_from("");
    for (const auto& [id, its_words] : words)
      facts[cluster.find(id).value()] = facts_from(its_words);
  }
  ListRules rules() const {
    ByPeer<ContactFacts> contacts;
    for (const auto& [node, known] : facts)
      contacts[node] = known;
    const ContactFacts& own = facts.at(cluster.self());
    return {cluster, own.stage.value_or(Stage::waiting), own.store == Store::gone_back, std::move(contacts)};
  }
  std::string letters(const std::vector<NodeIx>& nodes) const {
    std::string text;
    for (const NodeIx node : nodes)
      text += cluster.id(node);
    return text;
  }

  ClusterMap cluster;
  std::map<NodeIx, ContactFacts> facts;
};

template <typename Result>
struct Row {
  const char* what;
  const char* before;
  const char* after;
  unsigned ack;
  std::map<NodeId, std::string> words;
  Result expected;
};

TEST(ListRules, ANodeThatHasLostDataLetsAnIntactOneFinishFirst) {
  const std::vector<Row<bool>> rows = {
      {"an intact node", "abc", "ab", 2, {}, false},
      {"a new disk", "abc", "ab", 2, {{"a", "gone_back"}}, true},
      {"only a node that leaves is intact", "abc", "ab", 2, {{"a", "gone_back"}, {"b", "gone_back"}}, false},
  };
  for (const auto& row : rows)
    EXPECT_EQ(Situation(row.before, row.after, row.ack, row.words).rules().lets_peer_lead(), row.expected) << row.what;
}

TEST(ListRules, TheMoveWaitsFor) {
  const std::vector<Row<std::string>> rows = {
      {"nobody", "abc", "ab", 2, {}, ""},
      {"a node with the old file", "abc", "ab", 2, {{"c", "old_file"}}, "c"},
      {"a node that stays and is down", "abc", "ab", 2, {{"b", "down"}}, "b"},
      {"a node that stays and has no link", "abc", "ab", 2, {{"b", "unlinked"}}, "b"},
      {"a new node that is off", "ab", "abc", 2, {{"c", "unborn"}}, "c"},
      {"a new node with another file", "ab", "abc", 2, {{"c", "other"}}, "c"},
      {"no new node that has the file", "ab", "abc", 2, {{"c", "next gone_back old_file"}}, ""},
      {"no dead node whose strokes have other copies", "abc", "ab", 2, {{"c", "down"}}, ""},
      {"a dead node with the only copies", "abc", "ab", 1, {{"c", "down"}}, "c"},
      {"two dead nodes", "abcd", "ab", 2, {{"c", "down"}, {"d", "down"}}, "cd"},
      {"neither of them with three copies", "abcde", "abc", 3, {{"d", "down"}, {"e", "down"}}, ""},
      {"the one that is not given up", "abcd", "ab", 2, {{"c", "down given_up"}, {"d", "down"}}, "d"},
      {"no nodes that are given up", "abcd", "ab", 2, {{"c", "down given_up"}, {"d", "down given_up"}}, ""},
      {"a dead node after a peer has lost its disk", "abc", "ab", 2, {{"b", "gone_back"}, {"c", "down"}}, "c"},
      {"a dead node after this one has lost its disk", "abc", "ab", 2, {{"a", "gone_back"}, {"c", "down"}}, "c"},
      {"no node that never ran", "abc", "ab", 2, {{"a", "gone_back"}, {"b", "gone_back"}, {"c", "unborn"}}, ""},
      {"no dead node that has handed off", "abc", "ab", 1, {{"c", "down moved"}}, ""},
  };
  for (const Row<std::string>& row : rows) {
    const Situation now(row.before, row.after, row.ack, row.words);
    EXPECT_EQ(now.letters(now.rules().behind(Stage::waiting)), row.expected) << row.what;
  }
}

TEST(ListRules, ANodeFollowsTheOthers) {
  const std::string empty_disk = "next gone_back old_file";
  const std::vector<Row<Elsewhere>> rows = {
      {"all have moved", "abc", "ab", 2, {{"b", "moved"}, {"c", "moved"}}, Elsewhere::pending},
      {"a peer has finished", "abc", "ab", 2, {{"b", "taken next"}}, Elsewhere::finished},
      {"an intact peer has restarted since", "abc", "ab", 2, {{"b", "next old_file"}}, Elsewhere::in_force},
      {"it resyncs after the change", "abc", "ab", 2, {{"b", "next resyncing agreed"}}, Elsewhere::in_force},
      {"an empty disk while nodes join", "ab", "abc", 2, {{"b", empty_disk}}, Elsewhere::in_force},
      {"an empty disk while a node leaves", "abc", "ab", 2, {{"b", empty_disk}}, Elsewhere::pending},
      {"a backup from after an earlier change", "abc", "ab", 2, {{"b", empty_disk + " agreed"}}, Elsewhere::pending},
      {"an empty disk after the handoff", "abc", "ab", 2, {{"b", empty_disk}, {"c", "moved"}}, Elsewhere::in_force},
      {"an empty disk and a dead node", "abc", "ab", 2, {{"b", empty_disk}, {"c", "down"}}, Elsewhere::pending},
      {"the same with three copies", "abcd", "abc", 3, {{"b", empty_disk}, {"d", "down"}}, Elsewhere::in_force},
      {"three copies, but the node can hand off", "abcd", "abc", 3, {{"b", empty_disk}}, Elsewhere::pending},
      {"this node leaves after its move", "abc", "bc", 2, {{"a", "moved"}, {"b", "next"}}, Elsewhere::finished},
      {"this node leaves, and was too slow", "abc", "bc", 2, {{"b", empty_disk}}, Elsewhere::in_force},
      {"this store has an old list",
       "ab",
       "ac",
       2,
       {{"a", "gone_back"}, {"b", "down"}, {"c", "other"}},
       Elsewhere::in_force},
      {"an intact peer has that list too", "ab", "ac", 2, {{"a", "gone_back"}, {"c", "other"}}, Elsewhere::pending},
      {"only a retired peer has it",
       "ab",
       "ac",
       2,
       {{"a", "gone_back"}, {"b", "removed"}, {"c", "other"}},
       Elsewhere::in_force},
      {"this node returns to strangers",
       "ab",
       "ac",
       2,
       {{"b", "down"}, {"c", "other expects_us"}},
       Elsewhere::in_force},
      {"its former peers may have the only copies",
       "abd",
       "ac",
       2,
       {{"b", "down"}, {"d", "down"}, {"c", "other expects_us"}},
       Elsewhere::pending},
  };
  for (const Row<Elsewhere>& row : rows)
    EXPECT_EQ(Situation(row.before, row.after, row.ack, row.words).rules().elsewhere(), row.expected) << row.what;
}

/// Any two lists of up to six nodes with "a" on both, and any facts.
Situation random_situation(std::mt19937& random) {
  const auto below = [&random](unsigned count) { return static_cast<unsigned>(random() % count); };
  std::string before = "ab";
  std::string after = "a";
  for (const char letter : std::string("cdef")) {
    if (below(3) != 0) before += letter;
    if (below(2) != 0) after += letter;
  }
  Situation now(before, after, 1 + below(3), {});
  for (auto& [node, facts] : now.facts) {
    facts = {static_cast<Link>(below(3)), static_cast<List>(below(3)), static_cast<Store>(below(3))};
    if (below(2) != 0) facts.stage = static_cast<Stage>(below(2));
    facts.was_heard = true;
    facts.is_given_up = below(8) == 0;
    facts.has_agreed_list = below(4) == 0;
    facts.says_we_join = below(4) == 0;
  }
  return now;
}

/// By plain counting: a stroke can have all its copies on removed nodes that have not handed off, and on disks that have gone back.
bool could_lose_a_stroke(const Situation& now) {
  unsigned copies = 0;
  bool is_avoidable = false;
  for (const NodeIx node : now.cluster.layout().nodes()) {
    const ContactFacts& facts = now.facts.at(node);
    const bool is_dropped = !now.cluster.next()->has(node) && facts.stage != Stage::moved;
    is_avoidable = is_avoidable || (is_dropped && !facts.is_given_up);
    if (is_dropped || facts.store == Store::gone_back) ++copies;
  }
  return is_avoidable && copies >= now.cluster.layout().list()->ack;
}

TEST(ListRules, NoRandomFactsMakeANodeDropTheOnlyCopies) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c, cert-msc51-cpp): the same cases in each run
  unsigned risks = 0;
  for (unsigned round = 0; round < 20'000; ++round) {
    const Situation now = random_situation(random);
    if (!could_lose_a_stroke(now)) continue;
    const ListRules rules = now.rules();
    ASSERT_FALSE(rules.behind(Stage::moved).empty()) << round;
    const auto took_part = [&now](NodeIx peer) {
      const ContactFacts& facts = now.facts.at(peer);
      return facts.in_force == List::next &&
             (facts.store == Store::intact || (facts.store == Store::resyncing && facts.has_agreed_list));
    };
    const bool has_no_say = now.facts.at(now.cluster.self()).store == Store::gone_back;
    if (has_no_say || std::any_of(now.cluster.peers().begin(), now.cluster.peers().end(), took_part)) continue;
    ASSERT_EQ(rules.elsewhere(), Elsewhere::pending) << round;
    ++risks;
  }
  EXPECT_GT(risks, 2000U);
}

}  // namespace
}  // namespace inkmesh::core::list_rules_test
