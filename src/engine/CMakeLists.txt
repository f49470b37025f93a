gradmill_sources(gradmill_engine
  SOURCES validation_reuse.cc budget.cc data_set.cc decimal_separator.cc outliers.cc
          local_executor.cc local_training.cc prediction_job.cc prediction_json.cc recipe.cc row_split.cc
          split_warnings.cc training_job.cc warm_start.cc)
add_subdirectory(api)
