// The client's composition root, which constructs and connects its components.
#pragma once

namespace gradmill::client {

/// Runs the client with the arguments of main() and returns the exit code. Call it once per
/// process.
[[nodiscard]] int run_client(int argc, char** argv);

}  // namespace gradmill::client
