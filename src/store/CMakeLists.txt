find_library(LMDB_LIBRARY lmdb REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)
find_path(ZSTD_INCLUDE_DIR zstd.h REQUIRED)
find_library(ZSTD_LIBRARY zstd REQUIRED)

inkmesh_library(inkmesh_store)
target_include_directories(inkmesh_store SYSTEM PRIVATE ${LMDB_INCLUDE_DIR} ${XXHASH_INCLUDE_DIR} ${ZSTD_INCLUDE_DIR})
target_link_libraries(inkmesh_store PUBLIC inkmesh_model PRIVATE ${LMDB_LIBRARY} ${ZSTD_LIBRARY})
