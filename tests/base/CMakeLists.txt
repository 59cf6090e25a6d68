inkmesh_test(test_base LABELS base short LINKS ${UNISTRING})
