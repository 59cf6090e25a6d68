# The house rules are tests. Once is enough, whatever the sanitizer.
if(INKMESH_SANITIZE)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME house.rules COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/house_test.py)
add_test(NAME house.commands COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py)
add_test(NAME house.links COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/links_test.py)
add_test(NAME house.declarations COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/declarations_test.py)
add_test(NAME house.problems COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/problems_test.py)
add_test(NAME house.platform COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/platform_test.py)
set_tests_properties(house.rules house.commands house.links house.declarations house.problems house.platform
  PROPERTIES LABELS house TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
set_property(TEST house.rules house.links house.declarations house.problems APPEND PROPERTY LABELS short)
inkmesh_labels_need(house)

# This one reads the program's help, so it has the label of the commands.
add_test(NAME house.reference COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/reference_test.py)
set_tests_properties(house.reference PROPERTIES
  LABELS "cli;short" ENVIRONMENT INKMESH_BIN=${INKMESH_TESTED_PROGRAM} TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
inkmesh_labels_need("cli;short" inkmesh)

# It needs mkdocs-material, which scripts/test does not install for the label `house`.
add_test(NAME house.site COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/site_test.py)
set_tests_properties(house.site PROPERTIES LABELS site TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
inkmesh_labels_need(site)
