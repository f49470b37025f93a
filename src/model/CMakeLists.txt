gradmill_sources(gradmill_model
  SOURCES formats/model_file.cc formats/model_tensors.cc formats/npz_file.cc formats/shard_blob.cc
          mlp_model.cc scoring.cc signature.cc tabular_model.cc)
