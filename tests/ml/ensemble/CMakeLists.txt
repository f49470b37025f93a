gradmill_library_test(
  SOURCES ensemble_selection_test.cc ensemble_test.cc portfolio_test.cc resumable_fit_test.cc)
