// What looks wrong about a table.
#pragma once

#include <span>

#include "table/schema.h"
#include "table/table.h"
#include "table/value_counts.h"

namespace gradmill::table {

/// Throws Error(kInvalidInput) if the label or a feature has too many categories to learn.
void check_categories(const Schema& schema);

/// Adds a line to schema.warnings for each thing that makes models useless without an error, and
/// says what to do about it. `outlines` are of all columns, `label_counts` of the first target.
void add_suspicions(const Table& table,
                    std::span<const ValueOutline> outlines,
                    const ValueCounts& label_counts,
                    Schema& schema);

/// Adds a line for the first feature with a number far from all its others. Standardized with it,
/// these would be all the same; and without, a training may diverge.
void add_far_features(const Table& table, std::span<const ValueOutline> outlines, Schema& schema);

}  // namespace gradmill::table
