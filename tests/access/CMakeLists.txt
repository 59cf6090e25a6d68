inkmesh_test(test_access LABELS access LINKS inkmesh_access)
