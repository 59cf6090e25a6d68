# What succeeded with a release gives the same result today: README.md.

# differential_test(NAME [option of inkmesh_js_test...])
function(differential_test name)
  inkmesh_js_test(compat.differential.${name} ${name}.test.mjs ${ARGN} LABELS compat e2e FIXTURES e2e_packages released)
endfunction()

differential_test(comparison)
differential_test(routes BUSY)
differential_test(commands BUSY LONG)
differential_test(libraries BUSY)
