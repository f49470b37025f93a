// Promoting a model version from a client.
#pragma once

#include <functional>

#include "client/link/coordinator_client.h"
#include "engine/evaluate/promotion.h"

namespace gradmill::client {

/// Compares the versions in this process, passes the result to `report`, and asks the registry to
/// move the alias. Throws Error(kInvalidInput) if they cannot be compared, or the registry refuses.
wire::AliasMove promote(CoordinatorClient& link,
                        const engine::PromotionOptions& options,
                        const std::function<void(const engine::Promotion&)>& report);

}  // namespace gradmill::client
