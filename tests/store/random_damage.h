// One random change to a store's folder, weighted towards the bytes that matter.
#pragma once

#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include "disk.h"
#include "store/lmdb/file_outline.h"

namespace inkmesh::store {

inline void overwrite_at(const std::string& path, std::size_t at, const std::string& bytes) {
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(static_cast<std::streamoff>(at)) << bytes;
}

class RandomDamage {
 public:
  RandomDamage(std::string folder, unsigned seed) : folder_(std::move(folder)), random_(seed) {}

  /// False if the store must keep every stroke and note without the help of peers.
  bool may_lose_records() const {
    return kind_ > Kind::commit_page;
  }

  /// Returns what it has done.
  std::string apply() {
    switch (kind_) {
      case Kind::small_file: {
        const char* const name = std::array{"lock.mdb", "lock.mdb", "inkmesh.lock", "wal.hint", "data.hint"}[below(5)];
        return below(3) == 0 ? change_file(name) : change_byte(name, below(256));
      }
      case Kind::commit_page: {
        const std::size_t at = below(2) == 0 ? below(kCommitBytes) : 8 * below(kCommitBytes / 8);
        return change_byte("data.mdb", below(2) * page_bytes_of(path("data.mdb")) + at);
      }
      case Kind::journal: {
        const char* const name = below(2) == 0 ? "journal.0" : "journal.1";
        const std::size_t block = below(5) * kWalBlockBytes;
        return below(2) == 0 ? change_file(name) : change_byte(name, block + below(300));
      }
      case Kind::data_file:
        return below(2) == 0 ? change_file("data.mdb") : change_byte("data.mdb", random_());
      default:
        return change_page();
    }
  }

 private:
  enum class Kind {
    small_file,
    commit_page,
    journal,
    data_file,
    free_list,
    root_table,
    meta,
    root_of_table,
    used_page,
    count
  };

  std::size_t below(std::size_t end) {
    return random_() % end;
  }
  std::string path(const std::string& name) const {
    return folder_ + "/" + name;
  }

  std::string change_byte(const std::string& name, std::size_t at) {
    const std::string bytes = file_bytes(path(name));
    if (bytes.empty()) return name + " is missing already";  // lock.mdb, if it was in memory
    at %= bytes.size();
    const std::size_t mask = below(3) == 0 ? 1 + below(255) : std::size_t{1} << below(8);
    overwrite_at(path(name), at, std::string(1, static_cast<char>(bytes[at] ^ static_cast<char>(mask))));
    return name + ", block " + std::to_string(at / kDiskBlockBytes) + ", byte " + std::to_string(at % kDiskBlockBytes) +
           " ^ " + std::to_string(mask);
  }

  std::string change_file(const std::string& name) {
    const std::size_t size = file_bytes(path(name)).size();
    const std::size_t way = below(5);
    if (way == 0 || size == 0) {
      std::filesystem::remove(path(name));
      return name + " deleted";
    }
    std::size_t at = below(size);
    at >>= below(10);
    if (below(2) == 0) at -= at % kDiskBlockBytes;
    if (way <= 2) {
      const std::size_t zeros = way == 1 ? size - at : std::min(size - at, kDiskBlockBytes);
      overwrite_at(path(name), at, std::string(zeros, '\0'));
      return name + ": " + std::to_string(zeros) + " zeros at " + std::to_string(at);
    }
    const std::size_t length = way == 3 ? at : size + at;
    std::filesystem::resize_file(path(name), length);
    return name + " resized to " + std::to_string(length);
  }

  PageNumber choose_page(const Outline& outline) {
    if (kind_ == Kind::free_list) return outline.commit.free_pages.root;
    if (kind_ == Kind::root_table) return outline.commit.tables.root;
    if (kind_ == Kind::meta) return outline.tables.at("meta").root;
    for (;;) {
      const PageNumber page = kind_ == Kind::used_page ? below(outline.is_free.size())
                                                       : outline.tables.at(kTableNames[below(kTableNames.size())]).root;
      if (page < outline.is_free.size() && !outline.is_free[page]) return page;
    }
  }

  /// Changes the header of a page, the header or key of a record, or any byte of a record.
  std::string change_page() {
    PageFile file(path("data.mdb"), page_bytes_of(path("data.mdb")), PageFile::Access::fast);
    const CommitPage even = decode_commit_page(file.read(0, 1, {})).value();
    const CommitPage odd = decode_commit_page(file.read(1, 1, {})).value();
    const PageNumber number = choose_page(read_outline(file, even.number > odd.number ? even : odd));
    const std::string bytes = file.read(number, 1, {});
    std::size_t at = below(32);
    if (const auto page = TreePage::decode(bytes, number); page && below(4) != 0) {
      constexpr std::size_t header_bytes = 8;
      const std::size_t index = below(page->size());
      const std::string_view key = page->key(index);
      const std::size_t value_bytes = page->is_leaf() && below(3) != 0 ? page->value(index).bytes.size() + 8 : 0;
      at = static_cast<std::size_t>(key.data() - bytes.data()) - header_bytes +
           below(header_bytes + key.size() + value_bytes);
    }
    return change_byte("data.mdb", number * file.page_bytes() + at) + ", kind " +
           std::to_string(static_cast<int>(kind_));
  }

  const std::string folder_;
  std::mt19937 random_;
  const Kind kind_ = static_cast<Kind>(below(static_cast<std::size_t>(Kind::count)));
};

}  // namespace inkmesh::store
