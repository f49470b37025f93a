// The options shared by all commands that train a model.
#pragma once

#include "base/program/arguments.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Adds the training options. The caller adds the arguments for the coordinator and the input data.
void add_training_options(program::CommandLine& line);

/// Builds a training request, except for the coordinator and the input tables. The positional
/// arguments <rounds>, <epochs>, <h> and <eta> are equivalent to their named options. Throws
/// Error(kInvalidInput).
[[nodiscard]] TrainRequest read_training_options(const program::Arguments& arguments);

}  // namespace gradmill::client
