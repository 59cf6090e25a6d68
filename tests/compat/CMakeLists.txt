# What was released keeps working: README.md.

# Tests that run the last release's program or libraries require the fixture `released`. The build shares the cores with other tests.
add_test(NAME compat.build_release COMMAND ${NODE_JS} ${CMAKE_CURRENT_SOURCE_DIR}/programs.mjs)
set_tests_properties(compat.build_release PROPERTIES
  FIXTURES_SETUP released PROCESSORS 3 LABELS "compat;e2e;last_release" TIMEOUT 3600 COST 100)

# compat_test(NAME [option of inkmesh_js_test...])
function(compat_test name)
  inkmesh_js_test(compat.${name} ${name}.test.mjs ${ARGN} LABELS compat e2e FIXTURES e2e_packages)
endfunction()

compat_test(routes)
compat_test(stores)
compat_test(store_upgrade)
compat_test(cluster_state)
compat_test(sign_in)
compat_test(init)
compat_test(browser_storage BROWSER LONG)
compat_test(backup FIXTURES released)
compat_test(drawings FIXTURES released)
compat_test(upgrade FIXTURES released)
compat_test(guest_names FIXTURES released)
compat_test(libraries BROWSER FIXTURES released)
