gradmill_sources(gradmill_model_jobs
  SOURCES task.cc task_runner.cc validator.cc kinds/batches.cc kinds/ensemble_kind.cc kinds/kinds.cc
          kinds/network_kind.cc kinds/prediction_kind.cc kinds/round_pipeline.cc kinds/rounds_kind.cc
          kinds/training_state.cc kinds/training_task.cc)
