// Target encoding (Micci-Barreca 2001) with cross-fitting.
#pragma once

#include <vector>

#include "ml/input_layout.h"
#include "ml/inputs/label_variance.h"

namespace gradmill::ml {

/// The inputs of the kStatistics and kCode fields. An id gets sum / (count + 2) of each column of
/// LabelVariance, and then log(1 + count). All are standardised and smoothly clipped.
struct TargetStatistics {
  /// For prediction: from all training rows. See InputLayout::statistics_size().
  std::vector<float> tables;
  /// For training: [sample rows, fields, statistics], up to the last training row. A row's means
  /// come from the other blocks, so they do not reveal its label, and its count excludes itself.
  std::vector<float> rows;
};

/// Computes the statistics of the training rows of `labels`, whose blocks are `blocks`.
///
/// A kCode field gets zeros unless an F-test finds that its exact values explain the labels better
/// than 16 quantiles do. Throws Error(kInvalidInput) unless `layout.statistics` is
/// `labels.columns() + 1`.
[[nodiscard]] TargetStatistics fit_target_statistics(const InputLayout& layout,
                                                     const LabelVariance& labels,
                                                     const RowGroups& blocks);

/// Returns what target statistics need from one shard: label_summary_size() sums, which can be
/// added across shards. The shards must be random samples, so that their ranks, means and quantiles
/// agree. Throws like fit_target_statistics().
[[nodiscard]] std::vector<double> summarize_labels(const InputLayout& layout,
                                                   const LabelVariance& labels);
[[nodiscard]] std::size_t label_summary_size(const InputLayout& layout);

/// Cross-fits target statistics from the summaries of disjoint `parts` of the training rows.
/// Returns TargetStatistics::tables, followed by the tables with which each part is trained.
[[nodiscard]] std::vector<std::vector<float>> merge_target_statistics(
    const InputLayout& layout, std::span<const std::vector<double>> parts);

}  // namespace gradmill::ml
