// The output of `job show --explain`.
#pragma once

#include <iosfwd>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints which nodes are running a job's tasks and why the others are not, as a table or JSON.
void write_explanation(std::ostream& to, const wire::ExplainJobResponse& job, Format format);

}  // namespace gradmill::client
