#include "wire/legacy_messages.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "wire/mesh_values.h"

namespace inkmesh::wire::legacy {
namespace {

// ---- messages as text ----------------------------------------------------------------------------------------------

using Note = std::variant<Unfit, LacksStroke, HashWanted, HashFound, Expunged, ListProgress, Uncounted, DroppingCopies,
                          MayDropCopies, DropCopies>;
constexpr std::string_view kNoteSender = "node";
/// In the order of Note.
constexpr std::array<std::string_view, std::variant_size_v<Note>> kNoteKeys = {
    "unfit", "lacks", "hash-wanted", "hash", "expunged", "list", "uncounted", "giving", "may-give", "give"};

using NameCheck = bool (*)(std::string_view);

/// Passes the fields of a note to a WordWriter or a WordReader.
template <class Words, class Body>
void pass_fields(Words& words, Body& note) {
  using Kind = std::remove_const_t<Body>;
  if constexpr (std::is_same_v<Kind, LacksStroke> || std::is_same_v<Kind, HashWanted>) {
    auto& [channel, origin, seq] = note;
    words.name(channel, valid_channel).name(origin, valid_origin).number(seq, kNumberMax);
  } else if constexpr (std::is_same_v<Kind, HashFound>) {
    auto& [channel, origin, seq, hash] = note;
    words.name(channel, valid_channel).name(origin, valid_origin).number(seq, kNumberMax).number(hash);
  } else if constexpr (std::is_same_v<Kind, Expunged>) {
    auto& [channel] = note;
    words.name(channel, valid_channel);
  } else if constexpr (std::is_same_v<Kind, ListProgress>) {
    auto& [list_hash, stage, receiver_joins] = note;
    words.number(list_hash).number(stage, ListProgress::Stage::taken).number(receiver_joins, true);
  } else if constexpr (std::is_same_v<Kind, DroppingCopies>) {
    auto& [channels] = note;
    words.channels(channels);
  } else if constexpr (std::is_same_v<Kind, MayDropCopies> || std::is_same_v<Kind, DropCopies>) {
    auto& [batch, list_hash] = note;
    words.number(batch).number(list_hash);
  } else {
    static_assert(std::is_empty_v<Kind>, "a note without a format");
  }
}

class WordWriter {
 public:
  WordWriter& name(const std::string& word, NameCheck /*check*/) {
    text_.append(text_.empty() ? "" : " ").append(word);
    return *this;
  }
  template <class Value>
  WordWriter& number(Value value, Value /*max*/ = {}) {
    return name(std::to_string(static_cast<std::uint64_t>(value)), nullptr);
  }
  /// A space follows each one.
  void channels(const std::vector<Channel>& channels) {
    for (const Channel& channel : channels)
      text_.append(channel).push_back(' ');
  }
  std::string quoted() const {
    return '"' + text_ + '"';
  }

 private:
  std::string text_;
};

class WordReader {
 public:
  explicit WordReader(std::string_view text) : rest_(text) {}

  WordReader& name(std::string& word, NameCheck check) {
    word = next();
    is_valid_ = is_valid_ && check(word);
    return *this;
  }
  template <class Value>
  WordReader& number(Value& value, Value max = static_cast<Value>(UINT64_MAX)) {
    const std::string_view word = next();
    std::uint64_t read = 0;
    const bool is_number = std::from_chars(word.data(), word.data() + word.size(), read).ec == std::errc();
    is_valid_ = is_valid_ && is_number && read <= static_cast<std::uint64_t>(max);
    if (is_valid_) value = static_cast<Value>(read);
    return *this;
  }
  void channels(std::vector<Channel>& channels) {
    while (is_valid_ && !rest_.empty())
      name(channels.emplace_back(), valid_channel);
  }
  bool is_valid() const {
    return is_valid_;
  }

 private:
  std::string_view next() {
    const std::string_view word = rest_.substr(0, rest_.find(' '));
    rest_.remove_prefix(std::min(word.size() + 1, rest_.size()));
    return word;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

template <std::size_t... Index>
std::optional<Note> empty_note(std::string_view key, std::index_sequence<Index...> /*kinds*/) {
  std::optional<Note> note;
  static_cast<void>(((key == kNoteKeys[Index] && (note = Note(std::in_place_index<Index>))) || ...));
  return note;
}

SignalMessage signal_of(const Note& note) {
  WordWriter words;
  std::visit([&words](const auto& body) { pass_fields(words, body); }, note);
  return {kDeletionsChannel, Signal{ClientName(kNoteSender), std::string(kNoteKeys.at(note.index())), words.quoted()}};
}

/// Nothing unless `message` is exactly what signal_of() makes of a note with valid names.
std::optional<Note> note_of(const SignalMessage& message) {
  const Signal& signal = message.signal;
  const bool is_of_node = message.channel == kDeletionsChannel && signal.client == kNoteSender && signal.user.empty();
  if (!is_of_node || signal.data.size() < 2) return std::nullopt;
  std::optional<Note> note = empty_note(signal.key, std::make_index_sequence<kNoteKeys.size()>());
  if (!note) return std::nullopt;
  WordReader words(std::string_view(signal.data).substr(1, signal.data.size() - 2));
  std::visit([&words](auto& body) { pass_fields(words, body); }, *note);
  // The comparison also checks the quotes, and that nothing follows a number or the last field.
  return words.is_valid() && signal_of(*note).signal.data == signal.data ? std::move(note) : std::nullopt;
}

// ---- removed strokes as a file -------------------------------------------------------------------------------------

/// No SHA-256 begins with so many zeros.
constexpr std::size_t kZeros = kFileNameBytes - 20;

Channel history_channel(std::string_view drawing, std::uint64_t request) {
  const std::string number = std::to_string(request);
  return file_channel(drawing, std::string(kFileNameBytes - number.size(), '0') + number);
}

StrokeRun renamed(StrokeRun run, const Channel& channel) {
  for (StrokePtr& stroke : run.strokes) {
    auto copy = std::make_shared<Stroke>(*stroke);
    copy->channel = channel;
    stroke = std::move(copy);
  }
  return run;
}

constexpr std::uint8_t kStatusWantedTag = 0x60;  ///< request:u64 (channel | 0x00)
constexpr std::uint8_t kStatusReportTag = 0x61;  ///< request:u64 length:number byte...

}  // namespace

std::optional<std::uint64_t> history_request_of(std::string_view channel) {
  const std::string_view drawing = drawing_of(channel);
  if (channel.size() != drawing.size() + 1 + kFileNameBytes) return std::nullopt;
  const std::string_view name = channel.substr(drawing.size() + 1);
  if (name.find_first_not_of('0') < kZeros) return std::nullopt;
  std::uint64_t request = 0;
  const auto [end, error] = std::from_chars(name.data() + kZeros, name.data() + name.size(), request);
  if (error != std::errc() || end != name.data() + name.size()) return std::nullopt;
  return request;
}

std::optional<LinkMessage> wrap(const LinkMessage& message) {
  if (const auto* const pull = std::get_if<HistoryPull>(&message))
    return Pull{pull->request, history_channel(pull->channel, pull->request), pull->cursor, false};
  if (const auto* const part = std::get_if<HistoryRun>(&message))
    return renamed(part->run, history_channel(part->run.channel(), part->request));
  if (const auto* const done = std::get_if<HistoryDone>(&message))
    return PullDone{done->request,     history_channel(done->channel, done->request), {}, done->more, false,
                    done->needs_resync};
  const auto as_signal = [](const auto& one) -> std::optional<LinkMessage> {
    if constexpr (std::is_constructible_v<Note, decltype(one)>) return signal_of(one);
    return std::nullopt;
  };
  return std::visit(as_signal, message);
}

void unwrap(BoundedReader& ar, LinkMessage& message) {
  if (auto* const run = std::get_if<StrokeRun>(&message)) {
    const auto request = history_request_of(run->channel());
    if (!request) return;
    const Channel drawing(drawing_of(run->channel()));
    message = HistoryRun{*request, renamed(std::move(*run), drawing)};
  } else if (auto* const pull = std::get_if<Pull>(&message)) {
    if (const auto request = history_request_of(pull->channel))
      message = HistoryPull{*request, Channel(drawing_of(pull->channel)), std::move(pull->cursor)};
  } else if (const auto* const done = std::get_if<PullDone>(&message)) {
    if (const auto request = history_request_of(done->channel))
      message = HistoryDone{*request, Channel(drawing_of(done->channel)), done->more, done->needs_resync};
  } else if (const auto* const signal = std::get_if<SignalMessage>(&message)) {
    if (signal->channel != kDeletionsChannel) return;
    ar.charge(signal->signal.data.size() / kNameBytesMin * sizeof(Channel));
    // Any other signal of that channel stays one, and has no subscriber.
    if (std::optional<Note> note = note_of(*signal)) std::visit([&](auto& one) { message = std::move(one); }, *note);
  }
}

bool write_status(ByteWriter& ar, const LinkMessage& message) {
  const auto* const asked = std::get_if<SurveyQuestion>(&message);
  if (const auto* const wanted = asked == nullptr ? nullptr : std::get_if<StatusWanted>(&asked->question)) {
    ar.byte(kStatusWantedTag);
    ar.fixed64(asked->request);
    put_name(ar, wanted->channel);
    return true;
  }
  const auto* const answer = std::get_if<SurveyAnswer>(&message);
  const auto* const report = answer == nullptr ? nullptr : std::get_if<StatusReport>(&answer->findings);
  if (report == nullptr) return false;
  ar.byte(kStatusReportTag);
  ar.fixed64(answer->request);
  ar.varint(report->json.size());
  ar.bytes(report->json);
  return true;
}

bool read_status(BoundedReader& ar, std::uint8_t tag, LinkMessage& message) {
  if (tag == kStatusWantedTag) {
    auto& [request, question] = message.emplace<SurveyQuestion>();
    ar(Bits64{request}, channel_or_none(question.emplace<StatusWanted>().channel));
    return true;
  }
  if (tag != kStatusReportTag) return false;
  auto& answer = message.emplace<SurveyAnswer>();
  answer.quality = SurveyAnswer::Quality::whole;
  ar(Bits64{answer.request}, Json{answer.findings.emplace<StatusReport>().json, 0, kStatusBytesMax});
  return true;
}

}  // namespace inkmesh::wire::legacy
