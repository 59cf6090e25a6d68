e2e_test(library_rules)
e2e_test(library_calls)
e2e_test(library_readers)
