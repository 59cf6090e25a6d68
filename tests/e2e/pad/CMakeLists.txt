e2e_test(browser BROWSER)
e2e_test(history_pad BROWSER COSTLY)
