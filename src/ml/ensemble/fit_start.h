// Everything that a fit derives from its training rows before the first step.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "ml/training/batch_trainer.h"

namespace gradmill::ml {

template <class T>
struct FitStart {
  std::vector<T> parameters{};  ///< See MemberSpec.
  FittedInputs inputs{};
};

/// Prepares a fit, reading only the labels of the training `rows`. Starts from `warm_start`, of
/// which only the target statistics are replaced, or from seeded parameters if that is empty.
template <class T>
[[nodiscard]] FitStart<T> prepare_fit(const TrainingConfig& rule,
                                      const SampleRows<T>& samples,
                                      std::span<const std::uint32_t> rows,
                                      std::string_view warm_start);

}  // namespace gradmill::ml
