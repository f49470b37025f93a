// The options of a training job, for every command that submits one.
#pragma once

#include "program/arguments.h"

namespace gradmill::client {

/// Adds all options of a training job; the command adds how to say coordinator and folder.
void add_training_options(program::CommandLine& line);

/// Adds --weight for commands that speak of jobs: a number is the job's share, all else a column.
void add_weight_option(program::CommandLine& line);

}  // namespace gradmill::client
