find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)

inkmesh_library(inkmesh_cli)
target_compile_options(inkmesh_cli PRIVATE ${INKMESH_LESS_OPTIMIZED})
# The command line is parsed once. Optimizing CLI11's templates would only double the time to compile them.
set_source_files_properties(program.cpp PROPERTIES COMPILE_OPTIONS -O0)
target_link_libraries(inkmesh_cli PUBLIC inkmesh_node PRIVATE inkmesh_access inkmesh_config inkmesh_wire inkmesh_yjs CLI11::CLI11 ZLIB::ZLIB)

add_executable(inkmesh ../main.cpp)
target_link_libraries(inkmesh PRIVATE inkmesh_common inkmesh_cli inkmesh_jemalloc)
