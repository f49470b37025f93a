gradmill_library(
  USES model
  WARM assembly.cc model_evaluation.cc progress_meter.cc result_seal.cc stage.cc task.cc ensemble/ensemble_kind.cc
       ensemble/ensemble_progress.cc ensemble/fit_task.cc ensemble/round_fits.cc ensemble/round_merge.cc
       ensemble/saved_fit.cc ensemble/validation_task.cc ensemble/whole_fits.cc execution/kinds.cc
       execution/task_runner.cc prediction/batches.cc prediction/prediction_kind.cc rounds/round_pipeline.cc
       rounds/rounds_kind.cc rounds/sum_task.cc rounds/training_state.cc workflow/workflow_kind.cc)
