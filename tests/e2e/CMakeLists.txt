# Tests from outside: real processes, independent clients, browsers.

# The program with another version of the mesh protocol, as a later release may have it: for the tests of upgrades. The
# linker takes this mesh_version.cpp instead of the library's.
add_executable(inkmesh_other_version $<TARGET_OBJECTS:inkmesh> ${CMAKE_SOURCE_DIR}/src/wire/mesh_version.cpp)
set_source_files_properties(${CMAKE_SOURCE_DIR}/src/wire/mesh_version.cpp PROPERTIES
  COMPILE_DEFINITIONS INKMESH_MESH_VERSION=250)
target_link_libraries(inkmesh_other_version PRIVATE inkmesh_common inkmesh_cli inkmesh_wire)

add_test(NAME e2e.install
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR} -P ${CMAKE_SOURCE_DIR}/web/npm_ci.cmake)
set_tests_properties(e2e.install PROPERTIES FIXTURES_SETUP e2e_packages LABELS e2e TIMEOUT 300 COST 100)

# e2e_test(NAME [option of inkmesh_js_test...]): NAME.test.mjs, with the labels `e2e` and `e2e_FOLDER`. A test that runs the program of
# a release names its fixture from tests/compat/CMakeLists.txt.
function(e2e_test name)
  get_filename_component(subject ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  inkmesh_js_test(e2e.${name} ${name}.test.mjs ${ARGN} LABELS e2e e2e_${subject} FIXTURES e2e_packages)
endfunction()

foreach(subject access back_ends board browsers canvases clients cluster commands editors operations overload pad storage yjs)
  add_subdirectory(${subject})
endforeach()
