// The rule for moving an alias to a better version, shared by the coordinator and the client.
#pragma once

#include <string>

#include "ml/metrics/metric.h"

namespace gradmill {

/// A model version and its value of a metric.
struct VersionScore {
  std::string version;  ///< NAME@VERSION
  double value = 0;
};

/// Throws Error(kInvalidInput) if `challenger` is worse than `holder`, the target of `alias`, by
/// the holder's metric. Otherwise two versions with different metrics could each replace the other.
/// Skip this check if the holder has a quality warning, because its score may be due to guessing.
void check_is_no_worse(const Metric& of_holder,
                       const VersionScore& challenger,
                       const VersionScore& holder,
                       const std::string& alias);

}  // namespace gradmill
