#include "stored_bytes.h"

#include <zstd.h>

#include <memory>
#include <stdexcept>

#include "disk.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/lmdb/file_outline.h"

namespace inkmesh::store {

bool holds_text(std::string_view bytes, std::string_view text) {
  constexpr std::string_view magic = "\x28\xb5\x2f\xfd";
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  std::string plain(kUnpackedBytesMax, '\0');
  for (std::size_t at = bytes.find(magic); at != std::string_view::npos; at = bytes.find(magic, at + 1)) {
    ZSTD_DCtx_reset(context.get(), ZSTD_reset_session_only);
    ZSTD_inBuffer in{bytes.data(), bytes.size(), at};
    ZSTD_outBuffer out{plain.data(), plain.size(), 0};
    // After an error zstd does not say how much it has written.
    const bool has_failed = ZSTD_isError(ZSTD_decompressStream(context.get(), &out, &in)) != 0;
    if (std::string_view(plain.data(), has_failed ? plain.size() : out.pos).find(text) != std::string_view::npos)
      return true;
  }
  return bytes.find(text) != std::string_view::npos;
}

bool holds_text_only_compressed(std::string_view bytes, std::string_view text) {
  return bytes.find(text) == std::string_view::npos && holds_text(bytes, text);
}

std::map<std::string, std::string> stored_records(const std::string& file, const std::string& table) {
  struct Collector final : TreeVisitor {
    void on_record(std::string_view key, std::string_view value) override {
      records.emplace(key, value);
    }
    std::map<std::string, std::string> records;
  } collector;
  PageFile pages(file, page_bytes_of(file), PageFile::Access::fast);
  const CommitPage even = decode_commit_page(pages.read(0, 1, {})).value();
  const CommitPage odd = decode_commit_page(pages.read(1, 1, {})).value();
  TreeWalk(pages, collector).run(read_outline(pages, even.number > odd.number ? even : odd).tables.at(table));
  return std::move(collector.records);
}

FoundRecord record_with(const std::string& file, const std::string& table, const Channel& channel,
                        const std::string& name, std::uint64_t number) {
  const Key wanted = Key::of_op(channel, name, number);  // keys of strokes have the same form
  std::uint64_t before = 0;
  for (const auto& [key, value] : stored_records(file, table)) {
    const std::uint64_t last = seq_in_key(key, wanted);
    if (last >= number) return {key, value, before + 1, last};
    before = last;
  }
  throw std::runtime_error("the table " + table + " has no record with the number " + std::to_string(number));
}

FoundRecord damage_record(const std::string& file, const std::string& table, const Channel& channel,
                          const std::string& name, std::uint64_t number) {
  FoundRecord found = record_with(file, table, channel, name, number);
  EXPECT_GE(flip(file, found.value, found.value.size() - 1), 1);
  return found;
}

}  // namespace inkmesh::store
