gradmill_library(
  USES model
  COLD model_recipe.cc option_table.cc option_value.cc preset.cc training_options.cc)
