// The first step of plan_table(): decides what each column is for.
#pragma once

#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

/// Infers the schema, and sets the plan's rows, embedded columns and class labels. Throws
/// Error(kInvalidInput) if the table is unusable.
void plan_columns(TablePlan& plan, const Population* population);

}  // namespace gradmill::pipeline
