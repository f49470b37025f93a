#include "protocol/promotion.h"

#include <fmt/core.h>

#include "base/error.h"
#include "base/number_text.h"

namespace gradmill {

void check_is_no_worse(const Metric& of_holder,
                       const VersionScore& challenger,
                       const VersionScore& holder,
                       const std::string& alias) {
  if (of_holder.cost(challenger.value) > of_holder.cost(holder.value)) {
    throw invalid_input(
        fmt::format("{}, which is {}, is ranked by {} ({}), and the value for {} is {} ({}); use "
                    "--force to promote it anyway",
                    holder.version,
                    alias,
                    of_holder.name,
                    number_text(holder.value),
                    challenger.version,
                    of_holder.higher_is_better ? "lower" : "higher",
                    number_text(challenger.value)));
  }
}

}  // namespace gradmill
