inkmesh_test(test_net LABELS net short LINKS inkmesh_net)
