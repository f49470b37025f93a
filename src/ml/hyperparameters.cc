#include "ml/hyperparameters.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/error.h"

namespace gradmill::ml {
namespace {

constexpr std::array kAll = {
    Optimizer::kGd, Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam};
constexpr std::array kGd = {Optimizer::kGd};
constexpr std::array kByBatches = {Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam};
constexpr std::array kMomentum = {Optimizer::kMomentum};

constexpr NumberRange up_to(std::uint32_t most) {
  return {.least = 1, .most = static_cast<double>(most), .whole = true};
}

// Digests of jobs hang on the order, and on which have none_at_zero: add at the end, and with it.
constexpr std::array kTable = {
    Hyperparameter{.name = "eta",
                   .field = &TrainingRule::eta,
                   .range = kAboveZero,
                   .optimizers = kAll,
                   .help = "step size: of the summed gradient for gd, else the mean"},
    Hyperparameter{.name = "epochs",
                   .field = &TrainingRule::epochs,
                   .range = up_to(kEpochsMax),
                   .optimizers = kAll,
                   .none_at_zero = true,
                   .help = "passes of a task over its shard in a round"},
    Hyperparameter{.name = "steps-per-round",
                   .field = &TrainingRule::steps_per_round,
                   .range = up_to(kStepsMax),
                   .optimizers = kByBatches,
                   .none_at_zero = true,
                   .help = "steps of a task in a round"},
    Hyperparameter{.name = "min-loss-change",
                   .field = &TrainingRule::min_loss_change,
                   .range = {},
                   .optimizers = kGd,
                   .fallback = TrainingRule().min_loss_change,
                   .help = "end a task when the loss of 1500 rows changes by X or less; 0: never"},
    Hyperparameter{.name = "batch-size",
                   .field = &TrainingRule::batch_size,
                   .range = up_to(kBatchMax),
                   .optimizers = kByBatches,
                   .fallback = 64,
                   .help = "rows of a step"},
    Hyperparameter{.name = "momentum",
                   .field = &TrainingRule::momentum,
                   .range = kFraction,
                   .optimizers = kMomentum,
                   .fallback = TrainingRule().momentum,
                   .help = "share of the last step that goes on"},
    Hyperparameter{.name = "weight-decay",
                   .field = &TrainingRule::weight_decay,
                   .range = {},
                   .optimizers = kByBatches,
                   .fallback = 0,
                   .help = "decoupled decay of the weights"},
    Hyperparameter{.name = "label-smoothing",
                   .field = &TrainingRule::label_smoothing,
                   .range = kFraction,
                   .optimizers = kByBatches,
                   .objective = Objective::kCrossEntropy,
                   .fallback = 0,
                   .help = "share of each target that all classes get"},
    Hyperparameter{.name = "dropout",
                   .field = &TrainingRule::dropout,
                   .range = kFraction,
                   .optimizers = kByBatches,
                   .fallback = 0,
                   .none_at_zero = true,
                   .help = "share of the hidden units that each step leaves out"},
    Hyperparameter{.name = "members",
                   .field = &TrainingRule::members,
                   .range = {.least = 2, .most = kMembersMax, .whole = true},
                   .optimizers = kByBatches,
                   .none_at_zero = true,
                   .help = "networks of an ensemble, each without its fold of the rows"},
    Hyperparameter{.name = "eta-inputs",
                   .field = &TrainingRule::eta_inputs,
                   .range = {.least = 0, .most = kUnitsMax, .whole = true},
                   .optimizers = kByBatches,
                   .fallback = 0,
                   .none_at_zero = true,
                   .help = "a layer of n inputs steps by eta * sqrt(N / n); 0: all by eta"},
    Hyperparameter{.name = "dropout-fade",
                   .field = &TrainingRule::dropout_fade,
                   .range = kFraction,
                   .optimizers = kByBatches,
                   .fallback = 0,
                   .none_at_zero = true,
                   .help = "last share of the job, in which dropout falls to 0"},
    Hyperparameter{.name = "search",
                   .field = &TrainingRule::search,
                   .range = {.least = kFinalists, .most = kCandidatesMax, .whole = true},
                   .optimizers = kByBatches,
                   .none_at_zero = true,
                   .help = "try N variants of the recipe, 32 if N is left out, and keep the best"},
    Hyperparameter{.name = "smooth-start",
                   .field = &TrainingRule::smooth_start,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kByBatches,
                   .fallback = 0,
                   .none_at_zero = true,
                   .help = "how much members go by numbers rather than by their bins at first"},
};

}  // namespace

std::span<const Hyperparameter> hyperparameters() { return kTable; }

const Hyperparameter* find_hyperparameter(std::string_view name) {
  const std::span<const Hyperparameter> all = hyperparameters();
  const auto found = std::find_if(
      all.begin(), all.end(), [&](const Hyperparameter& one) { return one.name == name; });
  return found == all.end() ? nullptr : &*found;
}

bool Hyperparameter::is_of(Optimizer optimizer) const {
  return std::find(optimizers.begin(), optimizers.end(), optimizer) != optimizers.end();
}

double Hyperparameter::in(const TrainingRule& rule) const {
  return std::visit([&](auto member) { return static_cast<double>(rule.*member); }, field);
}

void Hyperparameter::set(TrainingRule& rule, double value) const {
  check(value);
  std::visit(
      [&](auto member) {
        auto& number = rule.*member;
        number = static_cast<std::remove_reference_t<decltype(number)>>(value);
      },
      field);
}

void Hyperparameter::check(double value) const {
  if (!range.contains(value)) {
    throw invalid_input(std::string(name) + " must be " + range.in_words());
  }
}

}  // namespace gradmill::ml
