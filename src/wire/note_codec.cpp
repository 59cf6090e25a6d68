#include "wire/note_codec.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace inkmesh::wire {
namespace {

constexpr std::string_view kNoteSender = "node";
/// In the order of Note::Body.
constexpr std::array<std::string_view, std::variant_size_v<Note::Body>> kNoteKeys = {
    "unfit", "lacks", "hash-wanted", "hash", "expunged", "list", "uncounted", "giving", "may-give", "give"};

using NameCheck = bool (*)(std::string_view);

/// Passes the fields of a note to a WordWriter or a WordReader.
template <class Words, class Body>
void pass_fields(Words& words, Body& note) {
  using Kind = std::remove_const_t<Body>;
  if constexpr (std::is_same_v<Kind, LacksStroke> || std::is_same_v<Kind, HashWanted>) {
    auto& [channel, origin, seq] = note;
    words.name(channel, valid_channel).name(origin, valid_origin).number(seq);
  } else if constexpr (std::is_same_v<Kind, HashFound>) {
    auto& [channel, origin, seq, hash] = note;
    words.name(channel, valid_channel).name(origin, valid_origin).number(seq).number(hash);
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
  static_cast<void>(((key == kNoteKeys[Index] && (note = Note{Note::Body(std::in_place_index<Index>)})) || ...));
  return note;
}

}  // namespace

SignalMessage signal_of(const Note& note) {
  WordWriter words;
  std::visit([&words](const auto& body) { pass_fields(words, body); }, note.body);
  return {kDeletionsChannel,
          Signal{ClientName(kNoteSender), std::string(kNoteKeys.at(note.body.index())), words.quoted()}};
}

std::optional<Note> note_of(const SignalMessage& message) {
  const Signal& signal = message.signal;
  const bool is_of_node = message.channel == kDeletionsChannel && signal.client == kNoteSender && signal.user.empty();
  if (!is_of_node || signal.data.size() < 2) return std::nullopt;
  std::optional<Note> note = empty_note(signal.key, std::make_index_sequence<kNoteKeys.size()>());
  if (!note) return std::nullopt;
  WordReader words(std::string_view(signal.data).substr(1, signal.data.size() - 2));
  std::visit([&words](auto& body) { pass_fields(words, body); }, note->body);
  // The comparison also checks the quotes, and that nothing follows a number or the last field.
  return words.is_valid() && signal_of(*note).signal.data == signal.data ? std::move(note) : std::nullopt;
}

}  // namespace inkmesh::wire
