// The composition root of compute_node.
#pragma once

namespace gradmill::node {

/// Runs the program and returns its exit code. Call it once per process.
[[nodiscard]] int run_compute_node(int argc, char** argv);

}  // namespace gradmill::node
