gradmill_sources(gradmill_engine_training
  SOURCES backbone_source.cc budget.cc candidates.cc column_embeddings.cc data_set.cc feature_cache.cc
          feature_extraction.cc folds.cc head_recipe.cc head_training.cc item_set.cc item_sharder.cc large_table.cc
          local_executor.cc local_training.cc outliers.cc plan_notes.cc prediction_job.cc prediction_json.cc
          recipe.cc row_split.cc sample_weights.cc split_suggestions.cc split_warnings.cc stored_shards.cc
          training_job.cc training_labels.cc validation_reuse.cc validation_set.cc warm_start.cc)
add_subdirectory(api)
