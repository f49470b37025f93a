gradmill_test(engine_test unit
  SOURCES decimal_choice_test.cc decimal_sweep_test.cc local_training_test.cc training_job_test.cc
  LINK gradmill_engine)
