# RapidJSON is the second opinion on what is JSON.
find_path(RAPIDJSON_INCLUDE_DIR rapidjson/reader.h REQUIRED)

inkmesh_test(test_wire LABELS wire short
  SOURCES
    allocations.cpp
    client_encode_test.cpp
    client_hostile_test.cpp
    client_parse_test.cpp
    falsifier_test.cpp
    fuzz_seeds_test.cpp
    json_scanner_test.cpp
    mesh_codec_test.cpp
    mesh_hostile_test.cpp
    mesh_samples.cpp
    random_values.cpp
    readable_test.cpp
  LINKS inkmesh_wire inkmesh_source_folder
)
inkmesh_link_first(test_wire inkmesh_wire inkmesh_model)
target_include_directories(test_wire SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIR})
# Without optimization, making random input takes longer than parsing it.
set_source_files_properties(random_values.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -O1)
# GCC would inline its operator delete into the tests, and take free() for a mistake.
set_source_files_properties(allocations.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
