e2e_test(attacks)
e2e_test(floods BUSY LONG LABELS floods)
e2e_test(mesh_ports)
e2e_test(slow_readers BUSY)
