// Tests whether an integer label is a quantity or a set of class codes.
//
// The features' means change gradually along a quantity, whereas adjacent codes differ as much as
// any two codes. The statistic is the ratio of these squared differences (von Neumann 1941; Geary
// 1954), after subtracting the sampling noise.
#pragma once

#include <cstdint>

#include "table/profile/schema.h"
#include "table/profile/value_counts.h"
#include "table/table.h"

namespace gradmill::table {

/// Without evidence, an integer label with more values than this is a quantity.
inline constexpr std::uint64_t kPresumedClassesMax = 100;

/// Returns whether a label needs the test: it has 11 to 100 repeated integers, or up to 1000 that
/// are consecutive or have the form of codes. Fewer classes are too often numbered in a natural
/// order, so 6 to 10 values must be widely spaced, like 10, 20, 40.
[[nodiscard]] bool is_ambiguous_label(const ValueCounts& label);

/// Returns whether a label's integers count from 0 or 1 with few gaps, as encoded classes do.
[[nodiscard]] bool is_numbered(const ValueCounts& label);

enum class LabelOrder {
  kUnknown,
  kMeaningful,
  kArbitrary,
  kNoEffect,  ///< No feature tells the values apart, so a classifier could not learn them.
};

/// Tests the first label column, whose value counts must satisfy is_ambiguous_label(). Uses
/// up to 64 numeric or categorical inputs and about 10,000 rows, which are chosen by their hashes,
/// so the result does not depend on the row order. Ignores sample weights. Thread-safe.
[[nodiscard]] LabelOrder test_label_order(const Table& table, const Schema& schema);

}  // namespace gradmill::table
