// The options shared by all commands that train a model.
#pragma once

#include "base/program/arguments.h"

namespace gradmill::client {

/// Adds the training options. The caller adds the arguments for the coordinator and the input data.
void add_training_options(program::CommandLine& line);

/// Adds --weight for `job submit train` and the `client` program's positional command line. A
/// number is the job's fair-share weight; any other value names the sample weight column.
void add_weight_option(program::CommandLine& line);

}  // namespace gradmill::client
