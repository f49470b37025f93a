gradmill_sources(gradmill_model
  SOURCES formats/backbone_file.cc formats/item_shard.cc formats/model_file.cc formats/model_members.cc
          formats/model_tensors.cc formats/npz_file.cc formats/shard_blob.cc mlp_model.cc model.cc
          explanation/importance.cc explanation/row_mixer.cc explanation/shapley.cc
          pretrained/backbone_runner.cc
          pretrained/pretrained_model.cc pretrained/runtime.cc scoring.cc signature.cc bad_rows.cc tabular_model.cc text_rows.cc)
