gradmill_sources(gradmill_model_jobs
  SOURCES assembly.cc ensemble/ensemble_kind.cc ensemble/ensemble_progress.cc ensemble/round_fits.cc
          ensemble/round_merge.cc rounds/sum_task.cc
          ensemble/saved_fit.cc ensemble/validation_task.cc ensemble/whole_fits.cc execution/kinds.cc model_evaluation.cc
          prediction/batches.cc prediction/prediction_kind.cc progress_meter.cc rounds/round_pipeline.cc
          rounds/rounds_kind.cc rounds/training_state.cc ensemble/fit_task.cc stage.cc task.cc execution/task_runner.cc
          workflow/workflow_kind.cc result_seal.cc)
