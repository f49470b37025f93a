gradmill_library(
  USES ml/learners/mlp
  HOT prediction.cc
  WARM backbone_name.cc fault_settings.cc file_name.cc items.cc job_specification.cc job_status.cc leaderboard_codec.cc
       model_metadata.cc model_name.cc node_status.cc output_place.cc payload.cc row_warnings.cc run_info.cc
       specification_check.cc specification_codec.cc submit_options.cc worker_faults.cc)
