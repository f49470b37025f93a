gradmill_test(evaluation_test unit
  SOURCES deciding_rows_test.cc roc_area_test.cc scores_test.cc validation_rows_test.cc
  LINK gradmill_engine)
