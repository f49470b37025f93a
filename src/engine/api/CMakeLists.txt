gradmill_sources(gradmill_engine_training SOURCES dataset.cc items.cc model.cc network.cc train.cc training_input.cc)
gradmill_sources(gradmill_engine_prediction SOURCES evaluation.cc)
