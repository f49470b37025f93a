// Plans a training job from the profiles of its tables.
#pragma once

#include "pipeline/profile/profile.h"
#include "pipeline/read/data_set.h"
#include "pipeline/split/stripes.h"

namespace gradmill::pipeline {

/// A job that lacks its shards, and how to encode them.
struct SamplePlan {
  std::string specification;  ///< See encode_specification(). Its shards are those of the sample.
  std::string schema;         ///< See table::encode_schema().
  EncodingRule training;
  EncodingRule validation;
};

auto as_tuple(MaybeConst<SamplePlan> auto& plan) {
  return std::tie(plan.specification, plan.schema, plan.training, plan.validation);
}

/// Runs plan_table() on the samples. `validation` may be null, and `notes` come from splitting.
///
/// Returns nullopt if a sample has too few labelled rows to stand for its table. Throws like
/// plan_and_encode(), with lines of files instead of rows of the sample.
[[nodiscard]] std::optional<SamplePlan> plan_from_samples(TableProfile& training,
                                                          const TableProfile* validation,
                                                          const DataFiles& files,
                                                          const TrainingOptions& options,
                                                          Diagnostics notes);

}  // namespace gradmill::pipeline
