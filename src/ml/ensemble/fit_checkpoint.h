// The checkpoint of a fit and its binary format: a magic string, the fields in little-endian order
// with a 64-bit length before each vector, and an XXH3 checksum of all preceding bytes.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "ml/ensemble/fit_progress.h"
#include "ml/training/batch_trainer.h"

namespace gradmill::ml {

/// A fit's position and early-stopping state. Row order, dropout and the learning rate are
/// functions of `step`, so there is no generator state.
struct FitState {
  std::uint64_t step = 0;        ///< The number of completed steps.
  double epoch_loss = 0;         ///< The summed training loss of the current epoch.
  std::uint32_t best_epoch = 0;  ///< 0 until an epoch has a finite score.
  double best_score = std::numeric_limits<double>::infinity();
  double best_squares = std::numeric_limits<double>::infinity();
  double best_loss = std::numeric_limits<double>::infinity();
};

template <class T>
struct FitCheckpoint {
  std::uint64_t fingerprint = 0;  ///< Identifies the fit.
  FitState state;
  TrainerSnapshot<T> trainer;
  std::vector<T> best_parameters;  ///< Empty if there is no best epoch.
  std::vector<EpochMetrics> curve;
};

template <class T>
[[nodiscard]] std::string encode_checkpoint(const FitCheckpoint<T>& checkpoint);

/// Throws Error(kInvalidInput) if `bytes` is corrupt. The caller checks the vectors' sizes.
template <class T>
[[nodiscard]] FitCheckpoint<T> decode_checkpoint(std::string_view bytes);

}  // namespace gradmill::ml
