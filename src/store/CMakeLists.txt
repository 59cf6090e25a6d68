find_path(LMDB_INCLUDE_DIR lmdb.h REQUIRED)
find_library(LMDB_LIBRARY lmdb REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)

inkmesh_library(inkmesh_store
  damaged_log.cpp
  disk_file.cpp
  history_table.cpp
  index_reader.cpp
  index_records.cpp
  index_scan.cpp
  index_writer.cpp
  live_copy.cpp
  lmdb_env.cpp
  lmdb_index.cpp
  lmdb_pages.cpp
  lmdb_rewrite.cpp
  lmdb_store.cpp
  map_access.cpp
  memtable.cpp
  reader_table.cpp
  record.cpp
  removed_strokes.cpp
  rewrite.cpp
  store_check.cpp
  store_copy.cpp
  store_identity.cpp
  store_threads.cpp
  verifier.cpp
  wal.cpp
  wal_index.cpp
  wal_store.cpp
  write_batch.cpp
)
target_include_directories(inkmesh_store SYSTEM PRIVATE ${LMDB_INCLUDE_DIR} ${XXHASH_INCLUDE_DIR})
target_link_libraries(inkmesh_store PUBLIC inkmesh_core PRIVATE ${LMDB_LIBRARY})
