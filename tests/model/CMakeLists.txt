inkmesh_test(test_model LABELS model core short LINKS inkmesh_model)
