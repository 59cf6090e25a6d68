# The npm packages in applications as people write them. They install hundreds of packages from the npm registry, so
# they run by themselves: scripts/test --apps
find_program(NODE_JS NAMES node nodejs REQUIRED)

function(apps_test name)
  add_test(NAME apps.${name} CONFIGURATIONS apps COMMAND ${NODE_JS} --test-reporter=spec ${CMAKE_CURRENT_SOURCE_DIR}/${name}.test.mjs)
  set_tests_properties(apps.${name} PROPERTIES
    LABELS "apps;web;browser"
    TIMEOUT 7200 # the tests themselves end commands that do nothing
    FIXTURES_REQUIRED e2e_packages
    RESOURCE_LOCK chromium
    ENVIRONMENT "INKMESH_BIN=$<TARGET_FILE:inkmesh>;INKMESH_SANITIZE=${INKMESH_SANITIZE}")
endfunction()

inkmesh_labels_need(apps inkmesh)
apps_test(packages)
apps_test(apps)
apps_test(yjs)
