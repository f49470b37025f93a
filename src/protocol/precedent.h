// What a training job takes over from an earlier model.
#pragma once

#include <string>
#include <tuple>

#include "base/fields.h"

namespace gradmill {

/// The submitter looks the earlier model up, because its name means nothing on another machine.
struct Precedent {
  std::string recipe{};  ///< From pipeline::ModelRecipe::text(), or empty.
  /// The positive class of the model that the job replaces or repeats, or empty.
  std::string positive_class{};
};

auto as_tuple(MaybeConst<Precedent> auto& precedent) {
  return std::tie(precedent.recipe, precedent.positive_class);
}

}  // namespace gradmill
