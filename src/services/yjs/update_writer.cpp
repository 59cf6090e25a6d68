#include "services/yjs/update_writer.h"

#include <string_view>
#include <utility>

#include "services/yjs/lib0.h"

namespace inkmesh::yjs {
namespace {

constexpr std::string_view kHalf = "\xEF\xBF\xBD";  // U+FFFD, which Yjs writes for half of a pair
constexpr std::size_t kNumberBytesMax = 8;

void put_id(std::string& out, const Id& id) {
  put_number(out, id.client);
  put_number(out, id.clock);
}

std::size_t id_bytes(const Id& id) {
  return number_bytes(id.client) + number_bytes(id.clock);
}

/// Such structs start with a count, and may be longer than one clock.
bool can_be_joined(Content content) {
  return content == Content::collected || content == Content::deleted || content == Content::json ||
         content == Content::string || content == Content::any;
}

}  // namespace

void UpdateWriter::open(Count& count) {
  count = {out_.size(), 0};
  out_.push_back('\0');
}

/// Counts are closed from the inside out, because a long number moves the bytes behind it.
void UpdateWriter::close(Count& count) {
  if (count.at == std::string::npos) return;
  if (count.value < 0x80) {
    out_[count.at] = static_cast<char>(count.value);
  } else {
    std::string number;
    put_number(number, count.value);
    out_.replace(count.at, 1, number);
  }
  count = {};
}

/// True when Yjs would join the struct with the last one.
bool UpdateWriter::continues_run(const Struct& part) const {
  if (run_.at == std::string::npos || part.content != content_ || part.id != next_) return false;
  return part.content == Content::collected || (part.has_left && part.left == Id{next_.client, next_.clock - 1} &&
                                                part.has_right == has_right_ && part.right == right_);
}

void UpdateWriter::begin_run(const Struct& part) {
  close(run_);
  if (parts_ == 0 || part.id.client != next_.client) {
    close(entries_);
    ++clients_.value;
    open(entries_);
    put_id(out_, part.id);
  } else if (part.id.clock != next_.clock) {
    out_.push_back(static_cast<char>(kSkip));
    put_number(out_, part.id.clock - next_.clock);
    ++entries_.value;
  }
  ++entries_.value;
  ++parts_;
  out_.push_back(static_cast<char>(static_cast<unsigned>(part.content) | (part.has_left ? kLeftBit : 0U) |
                                   (part.has_right ? kRightBit : 0U) | (part.has_key ? kKeyBit : 0U)));
  if (part.has_left) put_id(out_, part.left);
  if (part.has_right) put_id(out_, part.right);
  out_ += part.parent;
  if (can_be_joined(part.content)) open(run_);
  content_ = part.content;
  has_right_ = part.has_right;
  right_ = part.right;
}

void UpdateWriter::add(const Struct& part) {
  if (!continues_run(part)) begin_run(part);
  const std::size_t size_before = out_.size();
  if (part.begins_with_half) out_ += kHalf;
  out_ += part.bytes;
  if (part.ends_with_half) out_ += kHalf;
  if (can_be_joined(part.content)) {
    run_.value += part.content == Content::string ? out_.size() - size_before : part.length;
  }
  next_ = {part.id.client, part.end()};
}

void UpdateWriter::begin_deletions() {
  close(run_);
  close(entries_);
  close(clients_);
  open(clients_);
  has_deletions_ = true;
}

void UpdateWriter::add_deletion(const ClockRange& range) {
  if (!has_deletions_) begin_deletions();
  if (clients_.value == 0 || range.first.client != next_.client) {
    close(entries_);
    ++clients_.value;
    next_.client = range.first.client;
    put_number(out_, next_.client);
    open(entries_);
  }
  ++entries_.value;
  ++parts_;
  put_number(out_, range.first.clock);
  put_number(out_, range.end - range.first.clock);
}

std::string UpdateWriter::take() {
  if (!has_deletions_) begin_deletions();
  close(entries_);
  close(clients_);
  return std::exchange(*this, {}).out_;
}

std::size_t UpdateWriter::bytes() const {
  // Each open count has one byte so far. The count of clients with deletions may be missing.
  return out_.size() + number_bytes(clients_.value) + number_bytes(entries_.value) + number_bytes(run_.value) - 3 +
         (has_deletions_ ? 0 : 1);
}

std::size_t UpdateWriter::overhead(const Struct& part) {
  // A client's header or a Skip, the first byte, the count, and one more byte for each of the two outer counts.
  const std::size_t frame = 1 + id_bytes(part.id) + 1 + kNumberBytesMax + 2;
  return frame + (part.has_left ? id_bytes(part.left) : 0) + (part.has_right ? id_bytes(part.right) : 0) +
         part.parent.size() + (part.begins_with_half ? kHalf.size() : 0) + (part.ends_with_half ? kHalf.size() : 0);
}

std::size_t UpdateWriter::deletion_bytes(const ClockRange& range, bool is_first) {
  const std::size_t header = is_first ? number_bytes(range.first.client) + kNumberBytesMax : 0;
  return header + number_bytes(range.first.clock) + number_bytes(range.end - range.first.clock) + 1;
}

}  // namespace inkmesh::yjs
