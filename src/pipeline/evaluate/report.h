// Computes the result of an evaluation, which every interface presents.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "pipeline/evaluate/comparison.h"

namespace gradmill::pipeline {

/// Returns the metrics of one of the comparison's models on its `rows`.
[[nodiscard]] Metrics compared_metrics(const Comparison& comparison, const ComparedModel& compared);

/// Returns the struct Evaluation of thrift/web.thrift. `data` names the rows. The result does not
/// depend on the number of threads. `run.stop` causes Error(kCancelled).
[[nodiscard]] nlohmann::ordered_json evaluation_report(const Comparison& comparison,
                                                       const std::string& data,
                                                       const EvaluationOptions& options,
                                                       const model::PredictOptions& run);

/// Serialises a report, and replaces any invalid UTF-8 in its labels.
[[nodiscard]] std::string report_text(const nlohmann::ordered_json& report);

/// Returns a self-contained page with today's date. It shows the JSON of a struct Evaluation,
/// TrainingSummary or Leaderboard, whose strings may be hostile.
[[nodiscard]] std::string report_html(std::string_view json);

}  // namespace gradmill::pipeline
