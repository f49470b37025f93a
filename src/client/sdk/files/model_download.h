// Downloads the model of a training job.
#pragma once

#include <functional>

#include "client/sdk/link/coordinator_client.h"
#include "model/formats/model_file.h"

namespace gradmill::client {

/// Passes the model to `save`. Afterwards, the job may expire early. A backbone is downloaded only
/// once, into the user's cache. Throws the errors of `link`.
void download_model(const std::string& job,
                    const wire::JobModelResponse& model,
                    CoordinatorClient& link,
                    const std::function<void(const formats::ModelFile&)>& save);

}  // namespace gradmill::client
