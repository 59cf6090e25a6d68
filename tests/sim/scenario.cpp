#include "scenario.h"

#include <algorithm>
#include <sstream>
#include <stdexcept>
#include <utility>
#include <variant>

#include "describe.h"
#include "model/removal_marks.h"
#include "model/unproven_removals.h"
#include "options.h"

namespace inkmesh::sim {
namespace {

constexpr std::string_view kUnprovenSuffix = "~unproven";

std::string text_of(Seq first, Seq last) {
  return std::to_string(first) + (last == first ? "" : ".." + std::to_string(last));
}

std::string text_of(const RangeSet& ranges) {
  std::string text;
  for (const auto& [name, of_name] : ranges.entries()) {
    // Without hashes and times, which any change of the simulator shifts.
    if (name.hash()) continue;
    const std::string shown = name.latest() ? std::string(name.epoch()).append(kUnprovenSuffix) : std::string(name);
    for (const NumberRange& range : of_name)
      text += " " + shown + ":" + text_of(range.first, range.last);
  }
  return text;
}

}  // namespace

SimClient& Scenario::client(const std::string& name) {
  const auto found = clients_.find(name);
  if (found == clients_.end()) throw std::runtime_error("no client " + name + " was opened");
  return *found->second;
}

NodeIndex Scenario::node(const std::string& id) const {
  const NodeIndex index = world_->index_of(id);
  if (index >= world_->size()) throw std::runtime_error("no node " + id);
  return index;
}

void Scenario::name_origins() {
  for (NodeIndex index = 0; index < world_->size(); ++index) {
    const SimNode& node = world_->node(index);
    if (node.up() && names_.count(node.origin()) == 0) {
      const std::string name = node.id() + "#" + std::to_string(++starts_[index]);
      names_[node.origin()] = name;
      for (const std::string_view mark :
           {std::string_view("~expunged"), std::string_view("~outdated"), kUnprovenSuffix})
        names_[std::string(epoch_of(node.origin())).append(mark)] = std::string(name).append(mark);
    }
  }
}

RangeSet Scenario::ranges(const std::vector<std::string>& words, std::size_t at) const {
  RangeSet ranges;
  for (; at < words.size(); ++at) {
    const std::string& word = words[at];
    const std::size_t colon = word.find(':');
    const std::size_t dots = word.find("..");
    const std::string name = word.substr(0, colon);
    const auto origin =
        std::find_if(names_.begin(), names_.end(), [&](const auto& named) { return named.second == name; });
    if (colon == std::string::npos || origin == names_.end()) throw std::runtime_error("no strokes " + word);
    const Seq first = std::stoull(word.substr(colon + 1));
    ranges.add(origin->first, {first, dots == std::string::npos ? first : std::stoull(word.substr(dots + 2))});
  }
  return ranges;
}

// ---- output

/// Of two copies of a stroke, a client shows the earlier one.
std::string Scenario::drawing(const std::string& name, const Channel& channel) {
  const SimClient::Subscription& subscription = client(name).subscription(channel);
  std::map<std::pair<ClientName, Op>, const Stroke*> shown;
  for (const StrokePtr& stroke : subscription.strokes) {
    if (stroke->data.empty() || subscription.removed.has(stroke->origin, stroke->seq)) continue;
    const Stroke*& first = shown.try_emplace({stroke->client, stroke->op}, stroke.get()).first->second;
    if (stroke->ts < first->ts) first = stroke.get();
  }
  RangeSet places;
  for (const auto& [op, stroke] : shown)
    places.add(stroke->origin, {stroke->seq, stroke->seq});
  return name + " shows" + (places.empty() ? " nothing" : text_of(places));
}

std::string Scenario::disk(NodeIndex node, const Channel& channel) {
  Read all;
  all.channel = channel;
  all.limit_strokes = all.limit_bytes = SIZE_MAX;
  std::string text = world_->node(node).id() + " stores";
  const Strokes strokes = world_->node(node).store().read(all).strokes;
  for (std::size_t i = 0; i < strokes.size();) {
    const bool is_gap = strokes[i]->gap != nullptr;
    std::size_t end = i + 1;
    while (!is_gap && end < strokes.size() && strokes[end]->gap == nullptr &&
           strokes[end]->origin == strokes[i]->origin)
      ++end;
    if (i == 0 || strokes[i]->origin != strokes[i - 1]->origin) text += " " + strokes[i]->origin + ":";
    text += (is_gap ? " gap " : " ") + text_of(first_seq(*strokes[i]), strokes[end - 1]->seq);
    i = end;
  }
  return strokes.empty() ? text + " nothing" : text;
}

void Scenario::end_run(const ClientName& client) {
  const auto found = runs_.find(client);
  if (found == runs_.end()) return;
  const Run& run = found->second;
  std::string text = run.head + ":" + text_of(run.first, run.last);
  if (run.copies_max != 0) text += " copies " + text_of(run.copies_min, run.copies_max);
  lines_[client].push_back(std::move(text));
  runs_.erase(found);
}

void Scenario::add_to_run(const ClientName& client, const Run& next) {
  const auto found = runs_.find(client);
  if (found == runs_.end() || found->second.head != next.head || found->second.last + 1 != next.first) {
    end_run(client);
    runs_[client] = next;
    return;
  }
  Run& run = found->second;
  run.last = next.last;
  run.copies_min = std::min(run.copies_min, next.copies_min);
  run.copies_max = std::max(run.copies_max, next.copies_max);
}

void Scenario::receive(const ClientName& client, const Effect& effect) {
  if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) {
    for (const StrokePtr& stroke : deliver->strokes) {
      if (stroke->gap != nullptr || stroke->removes != nullptr) {
        end_run(client);
        const std::string kind = stroke->gap != nullptr ? "gap " : stroke->data.empty() ? "removal " : "replacement ";
        lines_[client].push_back(kind + stroke->channel + " " + stroke->origin + ":" +
                                 text_of(first_seq(*stroke), stroke->seq) +
                                 (stroke->removes == nullptr ? "" : " removes" + text_of(*stroke->removes)));
        continue;
      }
      add_to_run(client, Run{"strokes " + stroke->channel + " " + stroke->origin, stroke->seq, stroke->seq});
    }
    return;
  }
  if (std::holds_alternative<SendPresenceChange>(effect)) return;
  if (const auto* ack = std::get_if<SendAck>(&effect); ack != nullptr && !ack->removed && !ack->duplicate) {
    add_to_run(client, Run{"ack " + ack->channel + " " + ack->origin, ack->seq, ack->seq, ack->copies, ack->copies});
    return;
  }
  end_run(client);
  // Numbers of connections and requests would only distract.
  std::istringstream words(replace_conns(describe(effect), [](auto) { return std::string(); }));
  std::string kept;
  for (std::string word; words >> word;) {
    const bool number = word[0] == '#' && word.size() > 1 &&
                        std::all_of(word.begin() + 1, word.end(), [](char c) { return c >= '0' && c <= '9'; });
    if (!number) kept += (kept.empty() ? "" : " ") + word;
  }
  lines_[client].push_back(kept);
}

std::string Scenario::drain() {
  std::vector<ClientName> open;
  for (const auto& [client, run] : runs_)
    open.push_back(client);
  for (const ClientName& client : open)
    end_run(client);
  std::string text;
  for (const std::string& line : std::exchange(results_, {}))
    text += line + "\n";
  for (const auto& [client, lines] : std::exchange(lines_, {})) {
    for (const std::string& line : lines)
      text += client + ": " + line + "\n";
  }
  for (const auto& [origin, name] : names_) {
    for (std::size_t at = text.find(origin); at != std::string::npos; at = text.find(origin, at)) {
      text.replace(at, origin.size(), name);
    }
  }
  if (world_->failed()) text += "BROKEN: " + world_->checker().first_violation()->text + "\n";
  return text;
}

// ---- commands

void Scenario::command(const std::vector<std::string>& words) {
  const std::string& verb = words.at(0);
  const auto number = [&words](std::size_t at) { return static_cast<unsigned>(std::stoul(words.at(at))); };
  if (verb == "cluster") {
    Options options = calm(number(1), number(2), number(3));
    if (words.size() > 4) options.compact_after_ms = number(4);
    world_ = std::make_unique<World>(options);
    world_->start();
    name_origins();
    world_->run_for(3_s);
    return;
  }
  if (!world_) throw std::runtime_error("the first command must be cluster");
  if (verb == "open") {
    SimClient& opened = world_->client(words.at(1), node(words.at(2)));
    opened.set_stay(true);
    opened.on_receive = [this, name = words.at(1)](const Effect& effect) { receive(name, effect); };
    clients_[words.at(1)] = &opened;
  } else if (verb == "subscribe") {
    const bool live = words.size() > 3 && words[3] == "live";
    client(words.at(1)).subscribe(words.at(2), live ? StartAt{StartAt::Kind::live, {}, 0} : StartAt{});
  } else if (verb == "unsubscribe") {
    client(words.at(1)).unsubscribe(words.at(2));
  } else if (verb == "publish") {
    for (unsigned i = 0; i < (words.size() > 3 ? number(3) : 1); ++i)
      client(words.at(1)).publish(words.at(2));
  } else if (verb == "again") {
    client(words.at(1)).publish_again(words.at(2), number(3));
  } else if (verb == "move") {
    client(words.at(1)).reconnect(node(words.at(2)));
  } else if (verb == "run") {
    world_->run_for(number(1) * 1_ms);
  } else if (verb == "crash") {
    world_->node(node(words.at(1))).crash(true);
  } else if (verb == "lose") {
    world_->lose_disk(node(words.at(1)));
  } else if (verb == "start") {
    world_->node(node(words.at(1))).start();
    name_origins();
  } else if (verb == "cut") {
    world_->network().cut(node(words.at(1)), node(words.at(2)));
    world_->network().cut(node(words.at(2)), node(words.at(1)));
  } else if (verb == "heal") {
    world_->network().heal_all();
  } else if (verb == "converge") {
    const bool done = world_->run_until_true([this] { return world_->difference().empty(); }, number(1) * 1_ms);
    if (done) world_->check_end();
    results_.push_back(done ? "converged" : "not converged: " + world_->difference().text);
  } else if (verb == "homes") {
    std::string text = "homes";
    for (const NodeIndex home : world_->homes(words.at(1)))
      text += " " + world_->node(home).id();
    results_.push_back(text);
  } else if (verb == "backup") {
    backups_[node(words.at(1))] = world_->node(node(words.at(1))).store().backup();
  } else if (verb == "restore") {
    world_->restore(node(words.at(1)), *backups_.at(node(words.at(1))));
  } else if (!removal_command(words)) {
    throw std::runtime_error("no such command: " + verb);
  }
}

bool Scenario::removal_command(const std::vector<std::string>& words) {
  const std::string& verb = words.at(0);
  if (verb == "remove") {
    client(words.at(1)).remove(words.at(2), ranges(words, 3));
  } else if (verb == "replace") {
    client(words.at(1)).remove(words.at(2), ranges(words, 3), 8);
  } else if (verb == "clear") {
    client(words.at(1)).clear(words.at(2));
  } else if (verb == "delete") {
    client(words.at(1)).delete_channel(words.at(2));
  } else if (verb == "drawing") {
    results_.push_back(drawing(words.at(1), words.at(2)));
  } else if (verb == "disk") {
    results_.push_back(disk(node(words.at(1)), words.at(2)));
  } else if (verb == "damage") {
    const auto [origin, seqs] = ranges(words, 3).entries().at(0);
    if (!world_->node(node(words.at(1))).store().damage(words.at(2), origin, seqs.front().first)) {
      throw std::runtime_error(words.at(1) + " does not store " + words.at(3));
    }
  } else {
    return false;
  }
  return true;
}

std::string Scenario::apply(const std::string& commands) {
  std::istringstream lines(commands);
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line[0] == '#') continue;
    std::istringstream words(line);
    std::vector<std::string> split;
    for (std::string word; words >> word;)
      split.push_back(word);
    command(split);
  }
  return drain();
}

}  // namespace inkmesh::sim
