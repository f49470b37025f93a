// Reading the rows, images or texts that a command line names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"
#include "pipeline/predict/prediction_input.h"

namespace gradmill::client {

/// The arguments that `predict`, `embed` and `job submit predict` have in common.
struct InputArguments {
  std::vector<std::string> paths;  ///< One or more files or directories; "-" is stdin.
  ItemOptions items{};
  RowOptions rows{};
  std::string output{};
  bool labelled = false;
  std::optional<std::string> row{};  ///< The value of --row, which replaces `paths`.
};

/// Returns the signature of a registered model. Pretrained networks are large, so their file is
/// downloaded only if the input or the output needs its column names.
[[nodiscard]] model::Signature fetch_signature(CoordinatorClient& link,
                                               const ServedModel& model,
                                               const InputArguments& arguments);

/// Reads the input of `model`. Throws Error(kInvalidInput) if the input is empty, does not fit the
/// model or would be overwritten, or if an option does not apply to it.
[[nodiscard]] pipeline::PredictionInput read_input(const InputArguments& arguments,
                                                   const ServedModel& model,
                                                   const model::Signature& signature,
                                                   const Console& console);

/// Returns whether to report metrics: on request, or if items are labelled with the model's
/// classes.
[[nodiscard]] bool should_score(const InputArguments& arguments,
                                const pipeline::PredictionInput& input,
                                const ServedModel& model);

/// Throws Error(kInvalidInput) if `options`, or an .npy `output`, do not apply to `model`.
void reject_item_options(const ItemOptions& options,
                         const std::string& output,
                         const ServedModel& model);

}  // namespace gradmill::client
