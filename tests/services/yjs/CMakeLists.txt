inkmesh_test(test_yjs LABELS yjs short LINKS inkmesh_yjs)

# The library as a program, for tests with Yjs itself.
add_executable(yjs_tool yjs_tool.cpp)
target_link_libraries(yjs_tool PRIVATE inkmesh_common inkmesh_documents)
inkmesh_labels_need(yjs yjs_tool)

find_program(NPM_PROGRAM npm REQUIRED)
add_test(NAME yjs.install COMMAND ${CMAKE_COMMAND} -DNPM=${NPM_PROGRAM} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}
  -P ${CMAKE_SOURCE_DIR}/web/npm_ci.cmake)
set_tests_properties(yjs.install PROPERTIES FIXTURES_SETUP yjs_packages LABELS yjs COST 100 TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
add_test(NAME yjs.judge COMMAND nice -n 5 ${NODE_JS} --test-reporter=spec ${CMAKE_CURRENT_SOURCE_DIR}/judge.test.mjs)
set_tests_properties(yjs.judge PROPERTIES FIXTURES_REQUIRED yjs_packages LABELS yjs PROCESSORS 3 COST 20 TIMEOUT 3600
  ENVIRONMENT "YJS_TOOL=$<TARGET_FILE:yjs_tool>;INKMESH_SANITIZE=${INKMESH_SANITIZE}")
