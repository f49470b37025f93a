gradmill_sources(gradmill_engine
  SOURCES validation_reuse.cc budget.cc data_set.cc outliers.cc item_set.cc
          local_executor.cc local_training.cc item_sharder.cc prediction_job.cc prediction_json.cc recipe.cc row_split.cc
          folds.cc split_suggestions.cc split_warnings.cc training_job.cc warm_start.cc backbone_source.cc column_embeddings.cc feature_cache.cc
          candidates.cc plan_notes.cc sample_weights.cc training_labels.cc validation_set.cc
          feature_extraction.cc head_recipe.cc head_training.cc large_table.cc stored_shards.cc)
add_subdirectory(api)
