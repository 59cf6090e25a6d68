inkmesh_test(test_access LABELS access short LINKS inkmesh_access)
