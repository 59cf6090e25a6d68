// What most tests of one core begin with: the node "me", which has one peer, and events of peers in their epoch
// "aaaaaaaa".
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/log/channel_log.h"
#include "indexed_core.h"
#include "inkmesh/core.h"

namespace inkmesh {

inline CoreSettings two_nodes() {
  CoreSettings settings;
  settings.self = "me";
  settings.epoch = "bbbbbbbb";
  settings.nodes = {"me", "ws1"};
  return settings;
}

template <typename T>
std::vector<T> all(const Effects& effects) {
  std::vector<T> found;
  for (const Effect& effect : effects) {
    if (const auto* one = std::get_if<T>(&effect)) found.push_back(*one);
  }
  return found;
}

template <typename T>
std::optional<T> first(const Effects& effects) {
  std::vector<T> found = all<T>(effects);
  return found.empty() ? std::nullopt : std::optional(std::move(found.front()));
}

/// The messages of this type in all frames to peers.
template <typename Message>
std::vector<Message> sent(const Effects& effects) {
  std::vector<Message> found;
  for (const SendFrame& frame : all<SendFrame>(effects)) {
    for (const LinkMessage& message : frame.frame.messages) {
      if (const auto* one = std::get_if<Message>(&message)) found.push_back(*one);
    }
  }
  return found;
}

/// True if the message asks the peer for its heads in the channel.
inline bool asks_for_heads(const LinkMessage& message, const Channel& channel) {
  const auto* const heads = std::get_if<Heads>(&message);
  if (heads == nullptr) return false;
  return std::any_of(heads->entries.begin(), heads->entries.end(), [&](const Heads::Entry& entry) {
    const auto* const wanted = std::get_if<HeadsWanted>(&entry);
    return wanted != nullptr && wanted->channel == channel;
  });
}

/// Lets a node start that meets no peer: at 1001 ms it takes clients.
inline void start(IndexedCore& core) {
  for (const MonotonicMs ms : {MonotonicMs{1}, MonotonicMs{1001}}) {
    Effects effects;
    core.step(Tick{}, Now{ms, 1'000'000}, effects);
    core.end_turn(Now{ms, 1'000'000}, effects);
  }
}

/// A peer confirms the strokes of an origin up to `seq`.
inline Heads heads_of(const Channel& channel, const Origin& origin, Seq seq) {
  return {{Confirm{channel, Cursor(Cursor::Map{{origin, seq}})}}};
}

/// A peer holds those strokes, and asks for an answer.
inline Heads offer_of(const Channel& channel, const Origin& origin, Seq seq, std::uint64_t running_hash) {
  return {{Offer{channel, Cursor(Cursor::Map{{origin, seq}}), core::head_hash(origin, seq, running_hash)}}};
}

/// The peer answers "me" and accepts its frames.
inline PeerAnswered answer_of(const NodeId& peer, std::uint64_t list_hash = 0) {
  return {{peer, "aaaaaaaa", list_hash, "bbbbbbbb", false, {}, Profile{}}};
}

inline FrameReceived frame_of(const NodeId& peer, std::vector<LinkMessage> messages) {
  return {peer, "aaaaaaaa", {std::move(messages)}};
}

}  // namespace inkmesh
