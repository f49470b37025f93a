// Evaluates and compares models on labelled data, like `gradmill evaluate`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gradmill/evaluation_options.h"
#include "gradmill/model.h"

namespace gradmill {

/// A model, and the labelled rows in a form that it accepts. Set one of `path`, `data` and `items`.
struct EvaluationInput {
  std::string name;  ///< Identifies the model in the result.
  Model model;
  std::string path{};  ///< A table, or a directory with a folder of images for each class.
  Dataset data{};
  Dataset targets{};  ///< The columns of Model::target_names(), unless the table includes them.
  std::vector<InputItem> items{};
};

/// Evaluates models on the same rows, and compares each with the first. Returns the JSON of the
/// struct Evaluation in thrift/web.thrift: metrics with bootstrap intervals, scores by class or
/// residual statistics, plots and warnings. Throws Error(kInvalidInput) if the data does not fit a
/// model, or if the models predict different targets.
[[nodiscard]] std::string evaluate(std::vector<EvaluationInput> inputs,
                                   const EvaluationOptions& options = {},
                                   const RunOptions& run = {});

/// Converts a result of evaluate() or Model::training_summary() to a self-contained HTML page.
[[nodiscard]] std::string report_html(std::string_view json);

}  // namespace gradmill
