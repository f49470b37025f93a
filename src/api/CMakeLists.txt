gradmill_sources(gradmill_pipeline_training
  SOURCES dataset.cc items.cc local/local_executor.cc local/local_training.cc local/url_input.cc model.cc network.cc train.cc
          training_input.cc)
gradmill_sources(gradmill_pipeline_prediction
  SOURCES evaluation.cc)
