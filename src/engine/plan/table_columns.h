// The first step of plan_table(): decides what each column is for.
#pragma once

#include "engine/plan/table_plan.h"

namespace gradmill::engine {

/// Reads the initial model, infers the schema, and sets the plan's rows, embedded columns and class
/// labels. Throws Error(kInvalidInput) if the table is unusable or does not match the initial
/// model.
void plan_columns(TablePlan& plan, const Population* population);

}  // namespace gradmill::engine
