// The step of plan_table() that divides the rows into folds and shards.
#pragma once

#include <cstddef>

#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

/// Sets the training shards, their blocks and the validation shards of a plan that has a recipe.
/// An ensemble gets `ensemble_shards` shards. `is_sample` says whether the rows stand for a
/// Population.
void plan_shards(TablePlan& plan, std::size_t ensemble_shards, bool is_sample);

}  // namespace gradmill::pipeline
