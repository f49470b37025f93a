gradmill_test(corruption_sweep_test system
  SOURCES corrupting_executor.cc sweep_test.cc
  LINK gradmill_coordinator gradmill_compute_node gradmill_system)
