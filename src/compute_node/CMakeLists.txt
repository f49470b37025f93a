gradmill_sources(gradmill_node
  SOURCES prediction/model_cache.cc worker/arrivals.cc worker/fence_table.cc
          worker/load_simulation.cc worker/sample_cache.cc worker/slot_turns.cc worker/task_work.cc
          worker/thread_group.cc worker/worker.cc worker/worker_memory.cc membership/join_plan.cc
          membership/joiner.cc adapter/node_handler.cc adapter/thrift_join_link.cc command_line/command_line.cc
          composition.cc)
gradmill_program(compute_node LINK gradmill_node)
