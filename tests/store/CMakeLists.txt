add_library(inkmesh_store_files STATIC format_4.cpp stored_bytes.cpp)
target_include_directories(inkmesh_store_files SYSTEM PUBLIC ${LMDB_INCLUDE_DIR} PRIVATE ${ZSTD_INCLUDE_DIR})
target_link_libraries(inkmesh_store_files PUBLIC inkmesh_store ${LMDB_LIBRARY} PRIVATE inkmesh_test_code GTest::gtest ${ZSTD_LIBRARY})

inkmesh_test(test_store
  LABELS store short
  SOURCES common/record_test.cpp wal/wal_test.cpp common/store_contract_test.cpp common/compaction_contract_test.cpp lmdb/lmdb_store_test.cpp lmdb/lmdb_damage_test.cpp lmdb/damaged_key_test.cpp rewrite_test.cpp
          common/disk_file_test.cpp common/hint_file_test.cpp lmdb/store_check_test.cpp lmdb/history_test.cpp lmdb/index_test.cpp lmdb/index_pages_test.cpp full_disk_test.cpp failing_disk_test.cpp faults.cpp
  LINKS inkmesh_memory_store inkmesh_store_files ${CMAKE_DL_LIBS}
)

inkmesh_test(test_store_runs
  LABELS store short
  SOURCES commit_schedule_test.cpp lmdb/differential_test.cpp common/run_record_test.cpp lmdb/run_table_test.cpp lmdb/sizes_test.cpp lmdb/upgrade_test.cpp
  LINKS inkmesh_memory_store inkmesh_store_files
)
inkmesh_link_first(test_store_runs inkmesh_store inkmesh_model)

inkmesh_test(test_store_threads
  LABELS store threads short
  SOURCES live_rewrite_test.cpp store_threads_test.cpp verifier_test.cpp wal/wal_store_test.cpp wal/segment_size_test.cpp wal/background_thread_test.cpp faults.cpp
  LINKS inkmesh_memory_store inkmesh_store_files
)

inkmesh_test(test_store_damage
  LABELS store short
  SOURCES any_damage_test.cpp changed_files_test.cpp lmdb/page_guard_test.cpp lmdb/store_file_test.cpp
  LINKS inkmesh_store ${LMDB_LIBRARY}
)
target_include_directories(test_store_damage SYSTEM PRIVATE ${LMDB_INCLUDE_DIR})

add_executable(fill_store EXCLUDE_FROM_ALL fill_store.cpp)
target_link_libraries(fill_store PRIVATE inkmesh_config inkmesh_store)

add_executable(age_store age_store.cpp)
target_link_libraries(age_store PRIVATE inkmesh_test_code inkmesh_store inkmesh_yjs)
inkmesh_labels_need("e2e;e2e_storage;browser" age_store)
