gradmill_library(
  USES ml/learners/trees job pipeline/options
  HOT predict/bucket_output.cc predict/class_decision.cc predict/evaluation.cc predict/output_columns.cc
      predict/prediction_input.cc predict/prediction_job.cc predict/prediction_json.cc predict/prediction_writer.cc
      predict/row_details.cc predict/stored_output.cc
  WARM preparer.cc stored_prediction.cc submission.cc embed/backbone_source.cc embed/embedding_cache.cc
       embed/head_training.cc embed/item_embedding.cc encode/join.cc encode/partition_encoding.cc
       encode/repeated_rows.cc encode/shard_stages.cc encode/stored_shards.cc plan/budget.cc plan/candidate_recipe.cc
       plan/candidates.cc plan/count_weights.cc plan/cross_keys.cc plan/cross_plan.cc plan/derived_plan.cc
       plan/derived_proposals.cc plan/ensemble_plan.cc
       plan/folds.cc plan/head_recipe.cc plan/held_out_folds.cc plan/hidden_subjects.cc plan/ladder.cc
       plan/latency_limit.cc plan/learners.cc plan/metric_choice.cc plan/monotone_check.cc plan/outliers.cc
       plan/plan_notes.cc plan/recipe.cc plan/rounds_plan.cc plan/row_placement.cc plan/row_split.cc
       plan/sample_weights.cc plan/search_sample.cc
       plan/split_suggestions.cc plan/split_warnings.cc plan/table_columns.cc plan/table_plan.cc
       plan/training_labels.cc plan/tree_candidates.cc plan/validation_set.cc predict/item_sharder.cc
       profile/partition_profile.cc profile/profile.cc profile/sample.cc read/blob_files.cc read/data_set.cc
       read/idx_images.cc read/image_files.cc read/image_set.cc read/item_set.cc split/file_survey.cc split/manifest.cc
       split/partition.cc split/split.cc split/stage_runner.cc split/text_records.cc split/text_scan.cc
       vision/cnn_job.cc vision/cnn_recipe.cc vision/image_decoding.cc workflow/cross_stages.cc
       workflow/partitioned_prediction.cc workflow/table_workflow.cc)
