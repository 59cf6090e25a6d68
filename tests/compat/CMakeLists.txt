# What was released keeps working: README.md.

# Tests that need the program of the last release require the fixture `released`, and get its path as INKMESH_RELEASED_BIN.
add_test(NAME compat.unpack COMMAND ${NODE_JS} ${CMAKE_CURRENT_SOURCE_DIR}/unpack.mjs ${CMAKE_BINARY_DIR}/released)
set_tests_properties(compat.unpack PROPERTIES
  FIXTURES_SETUP released LABELS "compat;e2e" TIMEOUT ${INKMESH_TEST_TIMEOUT_S} COST 100)

# compat_test(NAME [option of inkmesh_js_test...])
function(compat_test name)
  inkmesh_js_test(compat.${name} ${name}.test.mjs ${ARGN} LABELS compat e2e FIXTURES e2e_packages released)
endfunction()

compat_test(names)
compat_test(stores)
compat_test(store_upgrade)
compat_test(cluster_state)
compat_test(backup)
compat_test(upgrade)
compat_test(removed_strokes)
compat_test(extra_copies)
compat_test(revocations)
compat_test(documents)
compat_test(packages BROWSER)
compat_test(board BROWSER)

add_subdirectory(differential)
