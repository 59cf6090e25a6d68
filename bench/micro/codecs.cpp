// Micro-benchmarks of the codecs: client messages, mesh frames and stored records.
#include <benchmark/benchmark.h>

#include <string>

#include "micro/samples.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "wire/client_codec.h"
#include "wire/mesh_codec.h"

namespace inkmesh::bench {
namespace {

constexpr int kFrameStrokes = 64;

void count(benchmark::State& state, std::int64_t strokes, std::size_t bytes) {
  state.SetItemsProcessed(state.iterations() * strokes);
  state.counters["bytes"] = static_cast<double>(bytes) / static_cast<double>(strokes);
}

void parse_publish(benchmark::State& state) {
  const std::string text =
      R"({"type":"publish","id":17,"channel":"drawing_100001","op":17,"data":)" + sample_data(1, 17) + "}";
  for (auto _ : state) {
    auto parsed = wire::parse_request(text);
    if (std::holds_alternative<SendError>(parsed)) state.SkipWithError("decoding failed");
    benchmark::DoNotOptimize(parsed);
  }
  count(state, 1, text.size());
}
BENCHMARK(parse_publish)->Name("parse a publish");

void encode_for_clients(benchmark::State& state) {
  Strokes strokes;
  for (Seq seq = 1; seq <= static_cast<Seq>(state.range(0)); ++seq)
    strokes.push_back(sample_stroke(1, kSampleOrigin, seq));
  std::size_t bytes = 0;
  for (auto _ : state) {
    std::string messages;
    for (std::size_t next = 0; next < strokes.size();)
      next = wire::append_strokes(messages, strokes, next);
    bytes = messages.size();
    benchmark::DoNotOptimize(messages);
  }
  count(state, state.range(0), bytes);
}
BENCHMARK(encode_for_clients)->Name("encode strokes for clients")->Arg(1)->Arg(16);

/// A frame with one stroke of each of many drawings, as a busy node sends it.
Frame frame_of_strokes() {
  Frame frame;
  for (std::uint32_t i = 0; i < kFrameStrokes; ++i) {
    const auto stroke = sample_stroke(i, kSampleOrigin, 1000 + i);
    frame.messages.emplace_back(StrokeRun{{stroke}, false});
  }
  return frame;
}

void encode_frame(benchmark::State& state) {
  const Frame frame = frame_of_strokes();
  std::size_t bytes = 0;
  for (auto _ : state) {
    const std::string encoded = wire::encode(frame);
    bytes = encoded.size();
    benchmark::DoNotOptimize(encoded.data());
  }
  count(state, kFrameStrokes, bytes);
}
BENCHMARK(encode_frame)->Name("encode a mesh frame with 64 strokes");

void decode_frame(benchmark::State& state) {
  const std::string encoded = wire::encode(frame_of_strokes());
  for (auto _ : state) {
    auto frame = wire::decode_frame(encoded);
    if (!frame) state.SkipWithError("decoding failed");
    benchmark::DoNotOptimize(frame);
  }
  count(state, kFrameStrokes, encoded.size());
}
BENCHMARK(decode_frame)->Name("decode a mesh frame with 64 strokes");

constexpr int kRunStrokes = 32;

struct SampleRun {
  SampleRun() {
    for (Seq seq = 1; seq <= kRunStrokes; ++seq)
      entries.push_back({sample_stroke(1, kSampleOrigin, seq)});
  }
  std::string encode() const {
    return store::encode_run(store::RecordKind::strokes, key.bytes(), entries.begin(), entries.end());
  }

  const store::Key key = store::Key::of_stroke(sample_channel(1), kSampleOrigin, kRunStrokes);
  store::RunEntries entries;
};

void encode_record(benchmark::State& state) {
  const SampleRun run;
  for (auto _ : state)
    benchmark::DoNotOptimize(run.encode());
  count(state, kRunStrokes, run.encode().size());
}
BENCHMARK(encode_record)->Name("encode a stored run of 32 strokes");

void decode_record(benchmark::State& state) {
  const SampleRun run;
  const std::string value = run.encode();
  for (auto _ : state) {
    auto decoded = store::decode_run(store::RecordKind::strokes, run.key.bytes(), value);
    if (decoded.empty()) state.SkipWithError("decoding failed");
    benchmark::DoNotOptimize(decoded);
  }
  count(state, kRunStrokes, value.size());
}
BENCHMARK(decode_record)->Name("decode a stored run of 32 strokes");

}  // namespace
}  // namespace inkmesh::bench
