// Computes embeddings with a job on the cluster.
#pragma once

#include <string>

#include "client/link/coordinator_client.h"
#include "engine/embed/head_training.h"
#include "model/pretrained/runtime.h"

namespace gradmill::client {

/// Returns an extractor that runs on the largest group of `nodes` that compute identical
/// embeddings, and uses this user's feature cache. `link` must outlive it.
///
/// `backbone` is a registered version, or a source for engine::local_backbone(), which is
/// registered unless the registry already has it. `options.on_message` also receives the progress
/// of the extraction. Interrupting `link` cancels the extraction job. Throws like
/// engine::local_backbone(), engine::largest_runtime_group() and CoordinatorClient::call().
[[nodiscard]] engine::FeatureExtractor cluster_extractor(CoordinatorClient& link,
                                                         const std::string& backbone,
                                                         const NodeFilter& nodes,
                                                         const model::ImportOptions& options);

}  // namespace gradmill::client
