# What was released keeps working: README.md.

# Tests that run a kept program require the fixture `kept_programs`. Those that run the last release require `released`, which has both.
add_test(NAME compat.kept_programs COMMAND ${NODE_JS} ${CMAKE_CURRENT_SOURCE_DIR}/programs.mjs kept)
add_test(NAME compat.build_release COMMAND ${NODE_JS} ${CMAKE_CURRENT_SOURCE_DIR}/programs.mjs)
set_tests_properties(compat.kept_programs PROPERTIES FIXTURES_SETUP kept_programs)
set_tests_properties(compat.build_release PROPERTIES FIXTURES_SETUP released FIXTURES_REQUIRED kept_programs PROCESSORS 3)
# The build shares the cores with other tests.
set_tests_properties(compat.kept_programs compat.build_release PROPERTIES LABELS "compat;e2e" TIMEOUT 3600 COST 100)
set_property(TEST compat.build_release APPEND PROPERTY LABELS last_release)

# compat_test(NAME [option of inkmesh_js_test...])
function(compat_test name)
  inkmesh_js_test(compat.${name} ${name}.test.mjs ${ARGN} LABELS compat e2e FIXTURES e2e_packages)
endfunction()

compat_test(names)
compat_test(routes)
compat_test(stores)
compat_test(cluster_state)
compat_test(sign_in)
compat_test(init)
compat_test(packages BROWSER)
compat_test(store_upgrade FIXTURES kept_programs)
compat_test(backup FIXTURES released)
compat_test(upgrade FIXTURES released)
compat_test(removed_strokes FIXTURES released)
compat_test(extra_copies FIXTURES released)
compat_test(revocations FIXTURES released)
compat_test(documents FIXTURES released)
compat_test(board BROWSER FIXTURES released)

add_subdirectory(differential)
