gradmill_sources(gradmill_model_rows
  SOURCES bad_rows.cc ensemble_model.cc input_warnings.cc scoring.cc tabular_model.cc formats/shard_blob.cc
          drift.cc input_counts.cc input_monitor.cc)
gradmill_sources(gradmill_model_files
  SOURCES model.cc model_target.cc row_fingerprint.cc signature.cc text_rows.cc explanation/importance.cc
          explanation/dependence.cc explanation/row_mixer.cc explanation/shapley.cc formats/backbone_file.cc formats/item_shard.cc
          formats/model_file.cc formats/foreign_model.cc formats/stored_model.cc
          pretrained/backbone_runner.cc pretrained_model.cc pretrained/runtime.cc
          pretrained/torch_trainer.cc training_profile.cc
  LINK ZLIB::ZLIB)
