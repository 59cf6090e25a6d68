inkmesh_test(test_core LABELS core LINKS inkmesh_memory_store inkmesh_core)
