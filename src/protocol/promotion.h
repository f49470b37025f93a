// What coordinator and client both ask of a version that is to take an alias from another.
#pragma once

#include <string>

#include "protocol/metric.h"

namespace gradmill {

/// A version, and its value of some metric.
struct VersionScore {
  std::string version;  ///< NAME@VERSION
  double value = 0;
};

/// Throws Error(kInvalidInput) if `challenger` is worse than `holder`, which has `alias`, by the
/// holder's metric. Without this rule each of two versions with different metrics could replace the
/// other. It is not for a holder with a doubt, which may owe its figure to guessing.
void check_is_no_worse(const Metric& of_holder,
                       const VersionScore& challenger,
                       const VersionScore& holder,
                       const std::string& alias);

}  // namespace gradmill
