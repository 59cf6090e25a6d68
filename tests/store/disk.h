// Helpers for the tests of data.mdb: damage to the file, and the text of a refusal.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <lmdb.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>

#include "fixture.h"

namespace inkmesh::store {

/// The text of the StoreError that `open` throws.
inline std::string refusal(const std::function<void()>& open) {
  try {
    open();
  } catch (const StoreError& error) {
    return error.what();
  }
  return "it was not refused";
}

inline std::string file_bytes(const std::string& path) {
  std::error_code missing;
  const auto size = std::filesystem::file_size(path, missing);
  std::string bytes(missing ? 0 : size, '\0');
  std::ifstream(path, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes;
}

/// Flips a bit `offset` bytes into each occurrence of `text` in the file. Returns the number of occurrences.
inline int flip(const std::string& path, const std::string& text, std::size_t offset = 0) {
  const std::string bytes = file_bytes(path);
  const int fd = open(path.c_str(), O_RDWR | O_CLOEXEC);
  int flipped = 0;
  for (std::size_t at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1)) {
    const char bad = static_cast<char>(bytes[at + offset] ^ 1);
    if (pwrite(fd, &bad, 1, static_cast<off_t>(at + offset)) == 1) ++flipped;
  }
  close(fd);
  return flipped;
}

/// Runs `body` in a transaction on the tables, without the store.
inline void with_tables(const std::string& folder, const std::function<void(MDB_txn*)>& body) {
  MDB_env* env = nullptr;
  MDB_txn* txn = nullptr;
  ASSERT_EQ(mdb_env_create(&env), 0);
  ASSERT_EQ(mdb_env_set_mapsize(env, 64 * kMiB), 0);
  ASSERT_EQ(mdb_env_set_maxdbs(env, 8), 0);
  ASSERT_EQ(mdb_env_open(env, folder.c_str(), 0, 0640), 0);
  ASSERT_EQ(mdb_txn_begin(env, nullptr, 0, &txn), 0);
  body(txn);
  ASSERT_EQ(mdb_txn_commit(txn), 0);
  mdb_env_close(env);
}
inline void with_tables(const TemporaryFolder& folder, const std::function<void(MDB_txn*)>& body) {
  with_tables(folder.path(), body);
}

}  // namespace inkmesh::store
