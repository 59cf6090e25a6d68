inkmesh_test(test_model LABELS model core LINKS inkmesh_model)
