gradmill_sources(gradmill_engine
  SOURCES validation_reuse.cc budget.cc data_set.cc decimal_separator.cc outliers.cc item_set.cc
          local_executor.cc local_training.cc item_sharder.cc prediction_job.cc prediction_json.cc recipe.cc row_split.cc
          split_warnings.cc training_job.cc warm_start.cc backbone_source.cc column_embeddings.cc feature_cache.cc
          feature_extraction.cc head_recipe.cc head_training.cc)
add_subdirectory(api)
