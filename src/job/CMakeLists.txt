# The kinds are compiled separately, so that the simulator can replace them with a build that has
# planted defects.
add_library(gradmill_kinds OBJECT
  kinds/batches.cc kinds/ensemble_kind.cc kinds/kinds.cc kinds/prediction_kind.cc kinds/round_pipeline.cc
  kinds/network_kind.cc kinds/rounds_kind.cc kinds/training_state.cc kinds/training_task.cc)
target_link_libraries(gradmill_kinds PRIVATE gradmill_base gradmill_warnings)
gradmill_compile_together(gradmill_kinds)

gradmill_sources(gradmill_model
  SOURCES task.cc task_runner.cc validator.cc $<TARGET_OBJECTS:gradmill_kinds>)
