// The composition root, which assembles the coordinator's components.
#pragma once

namespace gradmill::coordinator {

/// Runs the program and returns its exit code. Call it once per process.
[[nodiscard]] int run_coordinator(int argc, char** argv);

}  // namespace gradmill::coordinator
