# A node without any service. If src/node needs something of src/services, this program does not link.
inkmesh_test(test_bare_node LABELS node threads short LINKS inkmesh_node)
