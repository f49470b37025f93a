gradmill_sources(gradmill_model_jobs
  SOURCES fault_settings.cc file_name.cc job_specification.cc job_status.cc leaderboard_codec.cc model_metadata.cc
          model_name.cc node_status.cc items.cc payload.cc row_warnings.cc run_info.cc worker_faults.cc
          backbone_name.cc output_place.cc specification_check.cc specification_codec.cc submit_options.cc)
gradmill_sources(gradmill_model_rows SOURCES prediction.cc)
