gradmill_library(
  USES ml/learners/cnn table protocol
  LINK OpenSSL::Crypto ZLIB::ZLIB
  HOT bad_rows.cc drift.cc ensemble_model.cc input_counts.cc input_monitor.cc input_warnings.cc scoring.cc
      tabular_model.cc formats/shard_blob.cc
  WARM model.cc model_target.cc pretrained_model.cc row_fingerprint.cc signature.cc text_rows.cc training_profile.cc
       evaluation/difficulty.cc evaluation/interval_calibration.cc evaluation/latency_cost.cc evaluation/leaderboard.cc
       evaluation/measurement.cc evaluation/plots.cc evaluation/prediction_intervals.cc evaluation/shareable_warning.cc
       evaluation/totals.cc evaluation/trained_members.cc evaluation/trained_model.cc evaluation/training_summary.cc
       evaluation/validation_rows.cc explanation/dependence.cc explanation/importance.cc explanation/row_mixer.cc
       explanation/shapley.cc formats/backbone_file.cc formats/foreign_model.cc formats/item_shard.cc
       formats/model_file.cc formats/stored_model.cc pretrained/backbone_runner.cc pretrained/runtime.cc
       pretrained/torch_trainer.cc
       exchange/model_format.cc exchange/model_lookup.cc)
