# The client library in React, Vue, Svelte and tldraw. Their packages are in this folder, so that neither a build nor the short suite installs them.
add_test(NAME frameworks.install
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR} -P ${CMAKE_SOURCE_DIR}/web/npm_ci.cmake)
set_tests_properties(frameworks.install PROPERTIES FIXTURES_SETUP framework_packages LABELS "frameworks;web" TIMEOUT 300 COST 100)

inkmesh_js_test(frameworks.hooks hooks.test.mjs BROWSER LABELS frameworks web FIXTURES e2e_packages framework_packages)
inkmesh_js_test(frameworks.examples examples.test.mjs BROWSER LONG COSTLY LABELS frameworks web FIXTURES e2e_packages framework_packages)
inkmesh_js_test(frameworks.types types.test.mjs LABELS frameworks web FIXTURES framework_packages)
