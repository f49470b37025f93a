// The timing of an ensemble. Its fits overlap, so their times add up to slot time
// instead of elapsed time. A fit that has moved counts for the node that finished it.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include "client/report/profile.h"
#include "client/request/request.h"

namespace gradmill::client {

/// Prints the times of each fit and node, and the mean number of busy slots. A queued fit occupies
/// no slot, so queueing time is shown per fit but is not part of any total.
void write_ensemble_profile(std::ostream& to,
                            const std::string& job,
                            const std::vector<wire::RoundReport>& fits,
                            Format format);

}  // namespace gradmill::client
