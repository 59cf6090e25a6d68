find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)

inkmesh_library(inkmesh_cli)
if(INKMESH_SANITIZE)
  # A batch for each folder. A fuzzer of one small parser would otherwise link the whole node, and scan its coverage after each input.
  set_target_properties(inkmesh_cli PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources inkmesh_cli SOURCES)
  foreach(source ${sources})
    cmake_path(GET source PARENT_PATH folder)
    cmake_path(GET folder FILENAME group)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endif()
target_compile_options(inkmesh_cli PRIVATE ${INKMESH_LESS_OPTIMIZED})
# The command line is parsed once. Optimizing CLI11's templates would only double the time to compile them.
set_source_files_properties(program.cpp PROPERTIES COMPILE_OPTIONS -O0)
target_link_libraries(inkmesh_cli PUBLIC inkmesh_node inkmesh_http_client PRIVATE inkmesh_access inkmesh_config inkmesh_store inkmesh_wire inkmesh_yjs CLI11::CLI11 ZLIB::ZLIB)

add_executable(inkmesh ../main.cpp)
# Of a template or inline function that several objects have, the linker keeps the first copy. From libraries alone it would take the
# commands first, and every stroke would run through their unoptimized copies. So the code that strokes pass through comes before them.
set(link_order model core wire net mesh server store node documents yjs access)
set(without_strokes surveys config http_client cli)
set(forgotten ${INKMESH_FOLDERS})
list(REMOVE_ITEM forgotten ${link_order} ${without_strokes})
if(forgotten)
  message(FATAL_ERROR "The link order lacks ${forgotten}. Add it to link_order, or to without_strokes if no stroke passes through it.")
endif()
foreach(folder ${link_order})
  target_link_libraries(inkmesh PRIVATE $<TARGET_OBJECTS:inkmesh_${folder}>)
endforeach()
target_link_libraries(inkmesh PRIVATE inkmesh_common inkmesh_cli inkmesh_jemalloc)
