gradmill_sources(gradmill_model_jobs
  SOURCES assembly.cc stage.cc task.cc task_runner.cc model_evaluation.cc progress_meter.cc
          kinds/batches.cc kinds/ensemble_kind.cc kinds/ensemble_progress.cc kinds/kinds.cc
          kinds/prediction_kind.cc kinds/round_pipeline.cc kinds/rounds_kind.cc
          kinds/preparation_kind.cc kinds/saved_fit.cc kinds/training_state.cc kinds/training_task.cc
          kinds/reading_kind.cc kinds/workflow_kind.cc kinds/round_fits.cc kinds/validation_task.cc kinds/whole_fits.cc)
