# Fuzz targets for every parser of input from outside: fuzz_NAME.cpp. With INKMESH_FUZZ (clang, preset `fuzz`, scripts/fuzz)
# they become libFuzzer programs. Otherwise each becomes a test that runs its corpus (corpus/NAME) and former findings
# (regressions/NAME).
set(targets
  channel_reader
  client_message
  cluster_yaml
  cursor
  deflate
  forwarded_for
  frame_walk
  gossip
  hello
  http_reader
  http_request
  json_slice
  mesh_frame
  proxy_header
  record
  tls_handshake
  token
  wal_entry
  yjs_awareness
  yjs_message
  yjs_stroke_data
  yjs_update
)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)

# Limits the allocations of a decoder.
add_library(inkmesh_allowance STATIC allowance.cpp)
target_link_libraries(inkmesh_allowance PUBLIC inkmesh_common)
target_link_options(inkmesh_allowance INTERFACE LINKER:--wrap=malloc,--wrap=calloc,--wrap=realloc)

if(NOT INKMESH_FUZZ)
  inkmesh_test(test_allowance LABELS fuzz SOURCES allowance_test.cpp LINKS inkmesh_allowance)
  # The fuzzers have sanitizers, and begin with the same inputs.
  if(INKMESH_SANITIZE)
    return()
  endif()
  add_library(inkmesh_replay STATIC replay.cpp)
  target_link_libraries(inkmesh_replay PUBLIC inkmesh_allowance)
  foreach(name ${targets})
    add_executable(replay_${name} fuzz_${name}.cpp)
    target_link_libraries(replay_${name} PRIVATE inkmesh_replay inkmesh_cli inkmesh_node inkmesh_yjs)
    target_include_directories(replay_${name} SYSTEM PRIVATE ${XXHASH_INCLUDE_DIR})
    add_test(NAME fuzz.${name}
      COMMAND replay_${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} ${CMAKE_CURRENT_SOURCE_DIR}/regressions/${name})
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 120)
  endforeach()
  return()
endif()

if(NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
  message(FATAL_ERROR "INKMESH_FUZZ needs clang: scripts/fuzz, or cmake --preset fuzz")
endif()
find_path(CEREAL_INCLUDE_DIR cereal/cereal.hpp REQUIRED)
find_package(RapidJSON REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(ZLIB REQUIRED)

# The decoders with coverage instrumentation. Other parts of the program are left out, because they take minutes to compile.
set(src ${CMAKE_SOURCE_DIR}/src)
add_library(inkmesh_fuzzed STATIC
  ${src}/access/encoding.cpp
  ${src}/access/jws.cpp
  ${src}/access/node_key.cpp
  ${src}/access/tls.cpp
  ${src}/access/token.cpp
  ${src}/cli/channel_io.cpp
  ${src}/cli/channel_name.cpp
  ${src}/cli/delete.cpp
  ${src}/cli/document.cpp
  ${src}/cli/drawing.cpp
  ${src}/cli/json_slice.cpp
  ${src}/cli/node_client.cpp
  ${src}/cli/tail.cpp
  ${src}/cli/terminal.cpp
  ${src}/core/access.cpp
  ${src}/core/cursor.cpp
  ${src}/core/history_channel.cpp
  ${src}/core/resync_reason.cpp
  ${src}/core/names.cpp
  ${src}/core/range_set.cpp
  ${src}/server/client_requests.cpp
  ${src}/server/deflate.cpp
  ${src}/server/deflate_offer.cpp
  ${src}/server/frame_walk.cpp
  ${src}/server/http.cpp
  ${src}/server/http_reader.cpp
  ${src}/server/proxy_protocol.cpp
  ${src}/node/config/config_access.cpp
  ${src}/node/config/config_values.cpp
  ${src}/node/config/config_yaml.cpp
  ${src}/node/http_routes.cpp
  ${src}/node/problems.cpp
  ${src}/node/status_json.cpp
  ${src}/node/version.cpp
  ${src}/node/warnings.cpp
  ${src}/store/record.cpp
  ${src}/wire/client_encode.cpp
  ${src}/wire/client_parse.cpp
  ${src}/wire/json_scanner.cpp
  ${src}/wire/mesh_codec.cpp
  ${src}/wire/readable.cpp
  ${src}/yjs/awareness.cpp
  ${src}/yjs/clocks.cpp
  ${src}/yjs/compact.cpp
  ${src}/yjs/lib0.cpp
  ${src}/yjs/merge_plan.cpp
  ${src}/yjs/messages.cpp
  ${src}/yjs/room_name.cpp
  ${src}/yjs/stroke_data.cpp
  ${src}/yjs/summary.cpp
  ${src}/yjs/update.cpp
  ${src}/yjs/update_read.cpp
)
set_source_files_properties(${src}/wire/mesh_codec.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # as in src/wire
set_source_files_properties(${src}/node/version.cpp PROPERTIES
  COMPILE_DEFINITIONS INKMESH_VERSION="${PROJECT_VERSION}")
target_link_libraries(inkmesh_fuzzed PUBLIC inkmesh_common OpenSSL::SSL ZLIB::ZLIB PRIVATE yaml-cpp ${UNISTRING})
target_include_directories(inkmesh_fuzzed SYSTEM
  PUBLIC ${XXHASH_INCLUDE_DIR}
  PRIVATE ${CEREAL_INCLUDE_DIR} ${RAPIDJSON_INCLUDE_DIRS})
set(sanitizers address,undefined)
target_compile_options(inkmesh_fuzzed PUBLIC -fsanitize=fuzzer-no-link,${sanitizers} -fno-sanitize-recover=all
  -fsanitize-ignorelist=${CMAKE_CURRENT_SOURCE_DIR}/ignore.txt)

add_custom_target(fuzzers)
foreach(name ${targets})
  add_executable(fuzz_${name} fuzz_${name}.cpp)
  target_link_libraries(fuzz_${name} PRIVATE inkmesh_fuzzed inkmesh_allowance)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,${sanitizers})
  add_dependencies(fuzzers fuzz_${name})
endforeach()
