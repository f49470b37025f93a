// The `predict` and `embed` commands.
#pragma once

#include "client/report/console.h"
#include "client/request/request.h"
#include "client/sdk/link/coordinator_client.h"

namespace gradmill::client {

/// Predicts rows with a local or registered model, and writes the predictions to stdout or a CSV
/// file. With --labelled, also reports metrics. Returns the exit code; throws Error on bad input.
[[nodiscard]] int run(const PredictRequest& request,
                      CoordinatorClient& link,
                      const Console& console);

/// Writes the embeddings of images or texts to an .npy file. Returns the exit code.
[[nodiscard]] int run(const EmbedRequest& request, CoordinatorClient& link, const Console& console);

/// Returns whether the command may read its table in place, and so makes a local copy itself if it
/// needs one.
[[nodiscard]] bool is_between_buckets(const PredictRequest& request);

}  // namespace gradmill::client
