inkmesh_test(test_generator LABELS generator short LINKS inkmesh_generator)
