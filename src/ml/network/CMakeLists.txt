gradmill_library(
  USES ml
  NUMERIC array_source.cc checks.cc fit.cc packed_network.cc solver.cc validation_score.cc)
