# The house rules are tests. They need nothing that is built: once is enough, whatever the sanitizer.
if(INKMESH_SANITIZE)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME house.rules COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/house_test.py)
add_test(NAME house.commands COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py)
add_test(NAME house.links COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/links_test.py)
add_test(NAME house.declarations COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/declarations_test.py)
add_test(NAME house.platform COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/platform_test.py)
set_tests_properties(house.rules house.commands house.links house.declarations house.platform
  PROPERTIES LABELS house TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
set_property(TEST house.rules house.links house.declarations APPEND PROPERTY LABELS short)
inkmesh_labels_need(house)
