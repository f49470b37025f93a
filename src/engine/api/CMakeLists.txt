gradmill_sources(gradmill_engine SOURCES dataset.cc model.cc network.cc train.cc train_options.cc)
