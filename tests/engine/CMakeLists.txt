gradmill_test(engine_test unit
  SOURCES decimal_separator_test.cc decimal_sweep_test.cc local_training_test.cc training_job_test.cc
  LINK gradmill_engine)
