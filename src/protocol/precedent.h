// What a training job takes over from an earlier model.
#pragma once

#include <string>
#include <tuple>

#include "base/fields.h"

namespace gradmill {

/// The submitter looks the earlier model up, because its name means nothing on another machine.
struct Precedent {
  std::string recipe{};  ///< From pipeline::ModelRecipe::text(), or empty.
};

auto as_tuple(MaybeConst<Precedent> auto& precedent) { return std::tie(precedent.recipe); }

}  // namespace gradmill
