e2e_test(canvases)
