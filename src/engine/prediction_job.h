// From a table and a model to a job that predicts all of its rows.
#pragma once

#include <string>
#include <vector>

#include "engine/signature.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

struct PredictionJob {
  JobSpecification specification;
  std::vector<Blob> blobs;         ///< Of the specification.
  std::vector<std::string> notes;  ///< What looks wrong, a line each.
};

/// The signature has adopted the table, and found these rows `incomplete`. A plan without
/// batch_rows gets as many as suit. Throws Error(kInvalidInput).
[[nodiscard]] PredictionJob make_prediction_job(const table::Table& table,
                                                const Rows& incomplete,
                                                const Signature& signature,
                                                PredictionPlan plan);

/// For rows that are said to be labelled, of which these are: a line about the others, and one
/// about labels that the model of this name does not know, if there are any.
[[nodiscard]] std::vector<std::string> truth_notices(const std::string& model,
                                                     const Signature& signature,
                                                     const table::Table& table,
                                                     const Rows& labelled);

}  // namespace gradmill::engine
