#include "services/files/file_scan.h"

#include <algorithm>

namespace inkmesh::node {

std::string StoredFile::read(const HistoryPage& page, std::size_t& next, std::size_t bytes_max) const {
  std::string bytes;
  bytes.reserve(std::min(bytes_max, head.bytes + 2));
  for (; next < parts.size() && bytes.size() + parts[next].bytes <= bytes_max; ++next) {
    const Part& part = parts[next];
    const auto found = std::find_if(page.strokes.begin(), page.strokes.end(),
                                    [&part](const StrokePtr& one) { return one->op == part.op && !one->data.empty(); });
    const std::size_t before = bytes.size();
    if (found != page.strokes.end() && access::append_part(bytes, (*found)->data) &&
        bytes.size() == before + part.bytes)
      continue;
    bytes.resize(before);
    break;
  }
  return bytes;
}

HistoryRequest FileScan::next_request(ConnId conn) {
  return {conn,
          channel_,
          {StartAt::Kind::cursor, known_ != nullptr ? known_->heads : cursor_},
          !std::exchange(asks_others_, false)};
}

bool FileScan::add(const HistoryPage& page) {
  if (auto known = std::exchange(known_, nullptr)) {
    if (page.strokes.empty()) file_ = std::move(known);
    return file_ != nullptr;
  }
  for (const StrokePtr& stroke : page.strokes) {
    heads_.raise(stroke->origin, stroke->seq);
    has_removal_ = has_removal_ || stroke->removes != nullptr;
    if (stroke->data.empty()) continue;
    if (stroke->op != 1) {
      parts_.emplace(stroke->op,
                     StoredFile::Part{stroke->op, stroke->origin, stroke->seq, access::bytes_of_part(stroke->data)});
    } else if (!head_) {
      head_ = access::head_of_file(stroke->data);
    }
  }
  cursor_ = page.cursor;
  if (page.more) return false;
  file_ = whole_file();
  asks_others_ = file_ == nullptr && !std::exchange(has_asked_others_, true);
  return !asks_others_;
}

std::shared_ptr<const StoredFile> FileScan::whole_file() const {
  if (!head_ || parts_.size() + 1 < access::ops_of_file(head_->bytes)) return nullptr;
  StoredFile file{channel_, *head_, {}, heads_};
  std::size_t bytes = 0;
  for (const auto& [op, part] : parts_)
    bytes += file.parts.emplace_back(part).bytes;
  return bytes == head_->bytes ? std::make_shared<const StoredFile>(std::move(file)) : nullptr;
}

}  // namespace inkmesh::node
