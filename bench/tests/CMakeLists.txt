inkmesh_test(bench_test LABELS bench LINKS inkmesh_bench_load)
