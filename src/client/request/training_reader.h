// Converts parsed training options into a TrainRequest.
#pragma once

#include "base/program/arguments.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Builds a training request from the command line, except for the coordinator, the input tables
/// and --weight.
///
/// Explicit options override the preset, which overrides the defaults. The positional arguments
/// <rounds>, <epochs>, <h> and <eta> are equivalent to the corresponding named options. Throws
/// Error(kInvalidInput) naming an invalid argument or two conflicting options.
[[nodiscard]] TrainRequest read_training_options(const program::Arguments& arguments);

/// Stores --weight in `request`: as the job's fair-share weight if it is a number, and as the name
/// of the sample weight column otherwise.
void read_weight_option(const program::Arguments& arguments, TrainRequest& request);

}  // namespace gradmill::client
