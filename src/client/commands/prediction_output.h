// Where the commands write predictions, and in which format.
#pragma once

#include <optional>
#include <string>

#include "base/spool.h"
#include "client/report/console.h"
#include "client/request/request.h"
#include "ml/metrics/metric.h"
#include "pipeline/predict/prediction_writer.h"

namespace gradmill::client {

/// Validates the --output path for predictions before any work starts. Throws Error(kInvalidInput)
/// if it is not writable, is a model file or has a model extension. Standard output is accepted.
void check_prediction_output(const std::string& path);

/// Returns the format that the --output `path` implies, if any. The path "-" is CSV.
[[nodiscard]] std::optional<pipeline::OutputFormat> format_of_path(const std::string& path);

[[nodiscard]] inline pipeline::OutputFormat printed_format(Format format) {
  return format == Format::kJson ? pipeline::OutputFormat::kJson : pipeline::OutputFormat::kText;
}

/// Returns a sink that appends to `file` if `path` names a file, and that prints otherwise.
[[nodiscard]] pipeline::PredictionWriter::Sink prediction_sink(const std::string& path,
                                                               Spool& file,
                                                               const Console& console);

/// Returns the JSON object whose members follow the predictions: the main metric and all `metrics`.
[[nodiscard]] std::string metric_members(const Metrics& metrics);

}  // namespace gradmill::client
