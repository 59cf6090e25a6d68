e2e_test(editors)
