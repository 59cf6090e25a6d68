file(GLOB unit_tests CONFIGURE_DEPENDS *.test.js)
foreach(file ${unit_tests})
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME web.unit.${name} COMMAND ${NODE_JS} --test-reporter=spec ${file} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/..)
  set_tests_properties(web.unit.${name} PROPERTIES
    LABELS "web;short" COST 10 TIMEOUT ${INKMESH_TEST_TIMEOUT_S} ${INKMESH_NO_EXTRA_CERTIFICATES})
endforeach()

# With a browser, but without nodes.
inkmesh_js_test(web.package package/package.test.js BROWSER LONG LABELS web FIXTURES e2e_packages)

file(GLOB browser_tests CONFIGURE_DEPENDS browser/*.test.js)
foreach(file ${browser_tests})
  get_filename_component(name ${file} NAME_WE)
  set(kind BROWSER)
  if(name STREQUAL "removal")
    set(kind LONG) # real nodes, but no browser
  elseif(name MATCHES "^(nodes|storage)$")
    set(kind BROWSER LONG)
  endif()
  inkmesh_js_test(web.browser.${name} ${file} ${kind} LABELS web FIXTURES e2e_packages)
endforeach()

# With real nodes, but without a browser.
inkmesh_js_test(web.socketio.adapter socketio/adapter.test.js LABELS web short FIXTURES e2e_packages)
inkmesh_js_test(web.socketio.field socketio/field.test.js LABELS web FIXTURES e2e_packages released)
inkmesh_js_test(web.socketio.package socketio/package.test.js LABELS web FIXTURES e2e_packages)
inkmesh_js_test(soak.socketio_limits socketio/limits.test.js BUSY LABELS soak FIXTURES e2e_packages)
inkmesh_js_test(web.socketio.differential socketio/differential/differential.test.js BUSY LONG LABELS web FIXTURES e2e_packages released)
