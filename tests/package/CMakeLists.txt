# The Debian package, installed on a copy of this machine. That needs root, namespaces and mounts: where they are not
# allowed, the test is skipped. A sanitizer's runtime does not work under the restrictions of the service.
if(INKMESH_SANITIZE)
  return()
endif()

add_test(NAME package.make
  COMMAND ${NODE_JS} ${CMAKE_CURRENT_SOURCE_DIR}/packages.mjs $<$<BOOL:${INKMESH_PACKAGED}>:${CMAKE_SOURCE_DIR}/build/package>)
set_tests_properties(package.make PROPERTIES
  FIXTURES_SETUP debian_packages
  FIXTURES_REQUIRED released
  LABELS "package;e2e;last_release"
  ENVIRONMENT INKMESH_BUILD=${CMAKE_BINARY_DIR}
  TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
  COST 100)

inkmesh_js_test(package.debian package.test.mjs LONG LABELS package e2e FIXTURES debian_packages)
inkmesh_js_test(package.rolling rolling.test.mjs LONG LABELS package e2e FIXTURES debian_packages)
inkmesh_js_test(package.apply apply.test.mjs LONG COSTLY LABELS package e2e FIXTURES debian_packages)
inkmesh_js_test(package.container container.test.mjs LABELS package e2e)
inkmesh_js_test(package.compose_files compose_files.test.mjs LABELS package e2e FIXTURES e2e_packages)
inkmesh_js_test(package.docs docs.test.mjs LABELS package e2e)
inkmesh_js_test(package.licenses licenses.test.mjs LABELS package e2e)
inkmesh_js_test(package.archive archive.test.mjs LABELS package e2e)
# scripts/release runs archive_service.test.mjs and architectures.test.mjs, which need its files.

if(NOT INKMESH_TOOL_TESTS)
  return()
endif()
inkmesh_js_test(package.folder folder.test.mjs LONG LABELS package e2e FIXTURES debian_packages)
inkmesh_js_test(package.any_setting any_setting.test.mjs LONG LABELS package e2e FIXTURES debian_packages)
# The training of scripts/package, for a moment. Its load generator is not part of the ordinary build.
add_test(NAME package.load_generator COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target bench_load)
add_test(NAME package.training
  COMMAND python3 -B ${CMAKE_SOURCE_DIR}/bench/harness/training.py --check ${INKMESH_TESTED_PROGRAM} ${CMAKE_BINARY_DIR}/bench_load)
set_tests_properties(package.load_generator PROPERTIES FIXTURES_SETUP load_generator)
set_tests_properties(package.training PROPERTIES FIXTURES_REQUIRED "load_generator;e2e_packages")
set_tests_properties(package.load_generator package.training PROPERTIES
  LABELS package PROCESSORS 3 COST 30 TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
