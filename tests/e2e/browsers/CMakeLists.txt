e2e_test(walk BROWSER LONG)
e2e_test(page_start BROWSER)
e2e_test(composition BROWSER)
