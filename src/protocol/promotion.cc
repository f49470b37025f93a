#include "protocol/promotion.h"

#include "base/error.h"
#include "base/number_text.h"

namespace gradmill {

void check_is_no_worse(const Metric& of_holder,
                       const VersionScore& challenger,
                       const VersionScore& holder,
                       const std::string& alias) {
  if (of_holder.cost(challenger.value) > of_holder.cost(holder.value)) {
    throw invalid_input(holder.version + ", which is " + alias + ", is ranked by " +
                        std::string(of_holder.name) + " (" + number_text(holder.value) +
                        "), and the value for " + challenger.version + " is " +
                        (of_holder.higher_is_better ? "lower" : "higher") + " (" +
                        number_text(challenger.value) + "); use --force to promote it anyway");
  }
}

}  // namespace gradmill
