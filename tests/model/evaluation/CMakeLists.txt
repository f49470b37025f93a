gradmill_test(evaluation_test unit
  SOURCES scores_test.cc validation_rows_test.cc
  LINK gradmill_pipeline)
