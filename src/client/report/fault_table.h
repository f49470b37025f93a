// Formatting fault injection settings.
#pragma once

#include <iosfwd>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints each server's fault injection settings and counts, as a table or a JSON array.
void write_faults(std::ostream& to, const std::vector<wire::FaultReport>& reports, Format format);

}  // namespace gradmill::client
