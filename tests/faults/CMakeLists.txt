# Runs with real faults on a whole cluster are not among these tests: scripts/faults makes them, and .ci/run calls it.
inkmesh_js_test(faults.schedule schedule.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.plan plan.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.checks checks.test.mjs LABELS faults FIXTURES e2e_packages)

# Mounts small disks. Left out where that is not allowed.
if(NOT INKMESH_SANITIZE)
  inkmesh_js_test(faults.real_disks real_disks.test.mjs LABELS faults FIXTURES e2e_packages)
endif()
