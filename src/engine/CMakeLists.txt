gradmill_sources(gradmill_engine_training
  SOURCES embed/backbone_source.cc embed/column_embeddings.cc embed/embedding_cache.cc
          embed/head_training.cc
          encode/item_sharder.cc encode/stored_shards.cc encode/table_encoding.cc
          local/local_executor.cc local/local_training.cc
          plan/budget.cc plan/candidates.cc plan/folds.cc plan/head_recipe.cc plan/held_out_folds.cc
          plan/metric_choice.cc plan/outliers.cc plan/plan_notes.cc plan/recipe.cc plan/repeated_rows.cc
          plan/row_split.cc plan/sample_weights.cc plan/split_suggestions.cc
          plan/split_warnings.cc plan/training_job.cc plan/training_labels.cc plan/validation_set.cc
          plan/table_columns.cc plan/table_plan.cc plan/table_shards.cc
          plan/learners.cc plan/tree_candidates.cc
          pipeline/preparer.cc pipeline/stored_prediction.cc pipeline/submission.cc
          read/blob_files.cc read/data_set.cc read/idx_images.cc
          read/image_files.cc read/image_set.cc read/item_set.cc read/manifest.cc)
gradmill_sources(gradmill_engine_exchange
  SOURCES options/option_table.cc options/option_value.cc options/preset.cc options/training_options.cc)
gradmill_sources(gradmill_engine_prediction
  SOURCES evaluate/evaluation.cc evaluate/promotion.cc
          predict/class_decision.cc predict/output_columns.cc predict/prediction_input.cc predict/prediction_job.cc
          predict/prediction_json.cc predict/prediction_writer.cc predict/row_details.cc predict/stored_output.cc
          evaluate/bootstrap.cc evaluate/comparison.cc evaluate/report.cc)
gradmill_sources(gradmill_engine_partitions
  SOURCES partition/partition.cc partition/partitioned_prediction.cc partition/partitioned_training.cc
          partition/profile.cc partition/row_placement.cc partition/sample_plan.cc partition/split.cc
          partition/stage_runner.cc partition/stripes.cc vision/cnn_job.cc vision/cnn_recipe.cc vision/image_decoding.cc)

set(REPORT_PAGE "${PROJECT_SOURCE_DIR}/web/dist/report.html")
file(SHA256 "${REPORT_PAGE}" REPORT_PAGE_SHA256)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${REPORT_PAGE}")
configure_file(evaluate/report_html.cc.in report_html.cc @ONLY)
target_sources(gradmill_engine PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/report_html.cc")

add_subdirectory(api)
