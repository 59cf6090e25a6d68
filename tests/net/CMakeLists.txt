inkmesh_test(test_net LABELS net LINKS inkmesh_net)
