gradmill_sources(gradmill_engine
  SOURCES borrowed_rows.cc budget.cc data_set.cc decimal_choice.cc far_values.cc local_prediction.cc
          local_training.cc prediction_job.cc prediction_json.cc recipe.cc row_split.cc signature.cc
          split_warnings.cc training_job.cc warm_start.cc)
