gradmill_sources(gradmill_engine_training SOURCES dataset.cc items.cc model.cc network.cc train.cc train_options.cc)
