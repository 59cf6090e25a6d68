e2e_test(attacks)
e2e_test(floods)
e2e_test(mesh_ports)
e2e_test(slow_readers)
