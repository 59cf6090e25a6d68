# Runs with real faults on a whole cluster are not among these tests: scripts/faults makes them, and .ci/run calls it.
inkmesh_js_test(faults.schedule schedule.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.plan plan.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.checks checks.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.client_retries client_retries.test.mjs LABELS faults FIXTURES e2e_packages)
inkmesh_js_test(faults.steady_rule steady_rule.test.mjs LABELS faults)
inkmesh_js_test(faults.kubernetes_files kubernetes/files.test.mjs LABELS faults FIXTURES e2e_packages)

# Mounts small disks. Left out where that is not allowed.
if(NOT INKMESH_SANITIZE)
  inkmesh_js_test(faults.real_disks real_disks.test.mjs LABELS faults FIXTURES e2e_packages)
  inkmesh_js_test(faults.snapshots snapshots.test.mjs LABELS faults FIXTURES e2e_packages released)
  inkmesh_js_test(faults.unmounted_disk unmounted_disk.test.mjs LABELS faults FIXTURES e2e_packages)
endif()

# The program, but it sends false messages to its peers: for scripts/faults --false-peer.
add_executable(inkmesh_false_peer EXCLUDE_FROM_ALL
  $<TARGET_OBJECTS:inkmesh> false_peer/false_peer.cpp ../wire/mesh_samples.cpp ../wire/random_values.cpp)
set(encode _ZN7inkmesh4wire6encodeB5cxx11ERKNS_) # the symbol of wire::encode(), up to its parameter's type
set(encode_frame _ZN7inkmesh4wire6encodeERKNS_5FrameENSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE)
set(decode_hello _ZN7inkmesh4wire12decode_helloESt17basic_string_viewIcSt11char_traitsIcEE)
target_compile_definitions(inkmesh_false_peer PRIVATE
  INKMESH_ENCODE="${encode}" INKMESH_ENCODE_FRAME="${encode_frame}" INKMESH_DECODE_HELLO="${decode_hello}")
target_compile_options(inkmesh_false_peer PRIVATE ${INKMESH_LESS_OPTIMIZED})
target_include_directories(inkmesh_false_peer PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(inkmesh_false_peer PRIVATE inkmesh_common inkmesh_cli inkmesh_wire)
target_link_options(inkmesh_false_peer PRIVATE
  LINKER:--wrap=${decode_hello},--wrap=${encode_frame},--wrap=${encode}5HelloE,--wrap=${encode}13GossipMessageE)
