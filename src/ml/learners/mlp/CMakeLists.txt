gradmill_library(
  USES ml/ensemble
  NUMERIC growth.cc mlp_inference.cc mlp_learner.cc mlp_member.cc mlp_rounds.cc shard_round.cc)
