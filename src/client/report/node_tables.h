// The output of the `node` commands.
#pragma once

#include <iosfwd>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints the name, state and resource usage of each node, as a table or a JSON array.
void write_nodes(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format);

/// Prints the nodes' running tasks, as a table with one row per task or a JSON array of nodes.
void write_tasks(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format);

/// Prints the task, heartbeat and traffic counters of each node, as a table or a JSON array.
void write_stats(std::ostream& to, const std::vector<wire::NodeStatus>& nodes, Format format);

/// Prints the name, state and resource usage of one node, as a one-row table or a JSON object.
void write_node(std::ostream& to, const wire::NodeStatus& node, Format format);

/// Prints the task, heartbeat and traffic counters of one node, as a table or a JSON object.
void write_stats(std::ostream& to, const wire::NodeStatus& node, Format format);

}  // namespace gradmill::client
