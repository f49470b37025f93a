# Interfaces only, so it has no sources and no tests.
gradmill_library(
  USES coordinator/scheduler
  LINK gradmill_wire_types)
