gradmill_library(
  USES ml/ensemble
  LINK PkgConfig::Xgboost
  NUMERIC boosting.cc boosting_loss.cc forest.cc shard_boosting.cc tree_grower.cc tree_inputs.cc tree_learner.cc
          tree_member.cc tree_rounds.cc)
target_link_libraries(gradmill_ml_learners_trees.NUMERIC PRIVATE gradmill_openmp)
