gradmill_test(evaluation_test unit
  SOURCES class_curves_test.cc outlier_rows_test.cc roc_auc_test.cc scores_test.cc validation_rows_test.cc
  LINK gradmill_engine)
