# The target inkmesh_web: the bundled pages as a library (embedded_files.h). The first build, and each one
# after a change of package-lock.json, installs npm packages into web/node_modules and needs a network.

find_program(NODE_PROGRAM NAMES node nodejs REQUIRED)
find_program(NPM_PROGRAM npm REQUIRED)

set(installed ${CMAKE_CURRENT_BINARY_DIR}/npm_installed.stamp)
add_custom_command(
  OUTPUT ${installed}
  COMMAND ${CMAKE_COMMAND} -DNPM=${NPM_PROGRAM} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR} -P
          ${CMAKE_CURRENT_SOURCE_DIR}/npm_ci.cmake
  COMMAND ${CMAKE_COMMAND} -E touch ${installed}
  DEPENDS package.json package-lock.json .npmrc npm_ci.cmake
  COMMENT "Installing web/'s npm packages"
  VERBATIM)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS packages/* pages/*)
list(FILTER sources EXCLUDE REGEX /__pycache__/)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cpp)
add_custom_command(
  OUTPUT ${embedded}
  # --no-opt: TypeScript and terser are done before V8 gains from optimizing them, which doubles the processor time.
  COMMAND ${NODE_PROGRAM} --no-opt ${CMAKE_CURRENT_SOURCE_DIR}/build.mjs ${CMAKE_CURRENT_BINARY_DIR}/files ${embedded}
  DEPENDS ${installed} build.mjs embed.mjs licenses.mjs pack.mjs small_script.mjs released_packages.json ../package.json ../LICENSE
          browsers.mjs pack_socketio.mjs pdfjs.mjs policy.mjs without_eval.mjs ${sources}
  COMMENT "Bundling the pages"
  VERBATIM)

inkmesh_library(inkmesh_web ${embedded})
target_compile_options(inkmesh_web PRIVATE ${INKMESH_NOT_OPTIMIZED}) # a table that is filled once
target_include_directories(inkmesh_web PUBLIC ${CMAKE_SOURCE_DIR})
# The files are compressed, also for clients that do not accept that.
find_package(ZLIB REQUIRED)
target_link_libraries(inkmesh_web PUBLIC ZLIB::ZLIB)

if(INKMESH_TESTS)
  enable_testing()
  add_subdirectory(test)
endif()
