gradmill_library(
  USES blob ml/network model/onnx pipeline/evaluate
  WARM composition.cc dataset.cc evaluation.cc items.cc model.cc network.cc train.cc training_input.cc
       local/local_executor.cc local/local_training.cc local/url_input.cc)
