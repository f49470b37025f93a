gradmill_library_test(
  SOURCES trees_test.cc
  LINK gradmill_openmp)
set_target_properties(ml_learners_trees_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # They lack OpenMP.
