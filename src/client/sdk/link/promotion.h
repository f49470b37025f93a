// Promoting a model version from a client.
#pragma once

#include <wire/web_types.h>

#include "client/sdk/link/coordinator_client.h"
#include "pipeline/evaluate/promotion.h"

namespace gradmill::client {

/// Applies pipeline::check_promotion() in this process, and asks the registry to move the alias.
/// `path` is the local file or directory that has the data of `options.validation`.
wire::PromotionResult promote(CoordinatorClient& link,
                              const pipeline::PromotionOptions& options,
                              const std::string& path);

/// Likewise, for validation data that `read` supplies.
wire::PromotionResult promote(CoordinatorClient& link,
                              const pipeline::PromotionOptions& options,
                              const decltype(pipeline::PromotionSource::read)& read);

/// Moves an alias back to its previous version. Throws Error(kInvalidInput) if there is none.
wire::AliasMove roll_back(CoordinatorClient& link,
                          const std::string& model,
                          const std::string& alias);

}  // namespace gradmill::client
