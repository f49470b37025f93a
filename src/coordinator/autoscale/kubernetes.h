// Nodes as the pods of a Kubernetes Deployment.
#pragma once

#include <memory>
#include <string>

#include "coordinator/autoscale/node_group.h"

namespace gradmill::coordinator {

/// Returns a group that sets the `scale` subresource of a Deployment in this pod's namespace, with
/// the pod's service account. Throws Error(kInvalidInput) outside a pod.
[[nodiscard]] std::unique_ptr<NodeGroup> make_kubernetes_group(const std::string& deployment);

}  // namespace gradmill::coordinator
