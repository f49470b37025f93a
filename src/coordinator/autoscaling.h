// Connects the autoscaler to the leader's components and to a cluster manager.
#pragma once

#include <functional>
#include <memory>

#include "coordinator/access/enrollments.h"
#include "coordinator/autoscale/autoscaler.h"
#include "coordinator/command_line/command_line.h"

namespace gradmill::coordinator {

/// Returns null without --autoscale. `enrollments` is null without --auto-tls. The components must
/// outlive the autoscaler. Throws Error(kInvalidInput) if the manager cannot be used here.
[[nodiscard]] std::unique_ptr<Autoscaler> start_autoscaler(const ServeRequest& request,
                                                           Membership& membership,
                                                           RemotePredictor& predictor,
                                                           Enrollments* enrollments,
                                                           std::function<bool()> is_leader);

}  // namespace gradmill::coordinator
