// A snapshot in which all numbers differ, so that tests notice mixed-up fields.
#pragma once

#include "node/status/snapshot.h"

namespace inkmesh::node {

inline Snapshot sample_snapshot() {
  Snapshot now;
  now.core.self = "ws1";
  now.core.epoch = "5k2m9x1q";
  now.core.ready = true;
  now.core.channels = 101;
  now.core.interest_channels = 102;
  now.core.subscriptions = 103;
  now.core.paused_subscriptions = 104;
  now.core.strokes_accepted = 105;
  now.core.strokes_delivered = 106;
  now.core.duplicates = 107;
  now.core.forks = 108;
  now.core.channel_origins_max = 109;
  now.core.damaged_records = 110;
  now.core.repairs = 111;
  now.core.needs_resync = true;
  now.core.resync_reason = ResyncReason::lost_records;
  now.core.strokes_ahead = {{"ws2", 112}, {"ws7", 113}};
  now.core.superseded_by = "bbbbbbbb";
  now.core.cluster_id = "00000000000000ab";
  now.core.refused = {{"ws9", "10.0.0.9", RefusedProcess::Reason::removed}};
  now.core.given_up = {{"ws8", 5'000'000, 10}};
  PeerStatus peer;
  peer.id = "ws2";
  peer.state = "up";
  peer.epoch = "h80c3jzt";
  peer.handed_over = true;
  peer.same_list = true;
  peer.lag_strokes = 201;
  peer.clock_offset_ms = -250;
  peer.forwarded_interest = {202, 212};
  peer.forwarded_home = {203, 213};
  peer.forwarded_standin = {205, 215};
  peer.forwarded_signals = 206;
  peer.received_strokes = 204;
  peer.other_version = 7;
  now.core.peers.push_back(peer);
  peer.id = "ws3";
  peer.state = "down";
  peer.resync_waits = true;
  peer.same_list = false;
  peer.other_version = 0;
  peer.duplicate = DuplicateProcess{"aaaaaaaa", "10.0.0.9"};
  peer.forwarded_interest = {};
  peer.forwarded_home = {};
  peer.forwarded_standin = {};
  now.core.peers.push_back(peer);
  now.core.busy_channels.push_back({"drawing_demo", 207, 208, 209, {"ws1", "ws2"}, {"ws4"}, {"ws1", "ws3"}});
  now.mesh.peers.push_back({"ws2", 301, 302, 303, true, 304});
  now.mesh.peers.push_back({"ws3", 0, 0, 0, false, 0});
  now.mesh.malformed = 305;
  now.server.connections = 401;
  now.server.bytes_out = 402;
  now.server.bytes_saved = 403;
  now.store_threads.commits = 501;
  now.store_threads.commit_durations.add(2'500'000);
  now.store.used_bytes = 601;
  now.store.map_bytes = 602;
  now.store.strokes = 603;
  now.loop.turns = 701;
  now.loop.refused = 702;
  now.documents = {711, 712, 713, 714, {"yjs:large"}, {"yjs:a", "yjs:b"}, {721, 722, 723, 724, 725, 726}};
  now.process.resident_bytes = 801;
  now.process.cpu_seconds = 1.5;
  now.process.descriptors = 802;
  now.core.clock_lead_ms = -1'500;
  now.core.damaged_channels = {{"drawing_a", 901, {"ws3"}}};
  now.core.lost_strokes = {{"drawing_b", 902, 1'700'000'000'000'000}, {"drawing_c", 3, 1'600'000'000'000'000}};
  now.server.certificate_begin_s = 1'000'000'903;
  now.server.certificate_end_s = 1'000'000'904;
  now.verify = {true, 1'000'000'905'000'000, 906, 907, 1'000'000'908'000'000, 909};
  now.reload.failure = "a mistake";
  now.reload.needs_restart = {"storage.map_size"};
  now.store_full_in_s = 910;
  now.repairs_in_week = 911;
  now.revocations = 731;
  return now;
}

}  // namespace inkmesh::node
