gradmill_library(
  USES ml/learners/mlp
  WARM cnn_config.cc cnn_fit.cc cnn_learner.cc cnn_rounds.cc epoch_history.cc image_shard.cc)
