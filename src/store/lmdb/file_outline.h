// The parts of data.mdb that lead to the records: the two commit pages, the free list, the root table and the table meta. LMDB trusts
// them, so one wrong byte there can crash it, hide a table, or make it overwrite pages that are in use. They are small, and are checked
// against each other before LMDB opens the file.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "store/lmdb/lmdb_pages.h"
#include "store/lmdb/meta_checksums.h"

namespace inkmesh::store {

/// Stores of earlier releases have only the first four or more.
inline constexpr std::array<const char*, 7> kTableNames = {"meta",    "heads", "strokes", "ops",
                                                           "removed", "index", "given"};

/// True if a record of that table is as it was written. Those of `meta` have no checksums of their own, and always pass.
bool is_intact_in(std::string_view table, std::string_view key, std::string_view value);

/// What can be read of these parts, as of one commit.
struct Outline {
  CommitPage commit;
  std::vector<bool> is_free;        ///< by page number
  std::uint64_t last_freed_by = 0;  ///< the last key of the free list: the number of a commit. 0: the list is empty
  std::map<std::string, Tree> tables;
  MetaRecords meta;
  // False: pages or records are missing, or out of order.
  bool has_free_list = false;
  bool has_tables = false;
  bool has_meta = false;

  /// How many of kTableNames there are.
  std::size_t known_tables() const;
  bool has_free_root(const Tree& tree) const {
    return tree.root < is_free.size() && is_free[tree.root];
  }
};

/// `commit`: may be damaged, but its last page must be within the file.
Outline read_outline(PageFile& file, const CommitPage& commit);

/// What is wrong with these parts, to follow "data.mdb is"; empty: nothing. No commit may run meanwhile.
std::string outline_damage(PageFile& file, std::uint64_t file_bytes);

/// The size of the pages in a data.mdb, even if one of its commit pages is damaged. Throws StoreError.
std::uint64_t page_bytes_of(const std::string& path);

}  // namespace inkmesh::store
