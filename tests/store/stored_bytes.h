// What is in a store's files, read without the store. It may be open, but must not commit meanwhile. `file` is the path of a data.mdb.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::store {

/// For proofs of deletion. Searches the bytes, and what every zstd frame in them unpacks to, whether its page is in use or free.
/// A frame whose end was overwritten gives its complete blocks.
bool holds_text(std::string_view bytes, std::string_view text);
/// Their positive control: holds_text() finds the text, and a plain search does not.
bool holds_text_only_compressed(std::string_view bytes, std::string_view text);

/// The values of a table at the last commit, by key.
std::map<std::string, std::string> stored_records(const std::string& file, const std::string& table);

struct FoundRecord {
  std::string key;
  std::string value;
  std::uint64_t first = 0;  ///< the seq or op after that of the record before it
  std::uint64_t last = 0;
};
/// The record with this stroke or op. `name`: the origin or the client. Throws if there is none.
FoundRecord record_with(const std::string& file, const std::string& table, const Channel& channel,
                        const std::string& name, std::uint64_t number);
/// Flips a bit in the last byte of that record, and returns the record as it was.
FoundRecord damage_record(const std::string& file, const std::string& table, const Channel& channel,
                          const std::string& name, std::uint64_t number);

}  // namespace inkmesh::store
