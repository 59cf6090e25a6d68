inkmesh_test(test_documents LABELS documents short LINKS inkmesh_documents)
