#include "ml/config/hyperparameters.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/error.h"

namespace gradmill::ml {
namespace {

constexpr std::array kAll = {
    Optimizer::kGd, Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam};
constexpr std::array kGd = {Optimizer::kGd};
constexpr std::array kMiniBatchOptimizers = {
    Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam};
constexpr std::array kMomentum = {Optimizer::kMomentum};

constexpr NumberRange up_to(std::uint32_t most) {
  return {.least = 1, .most = static_cast<double>(most), .whole = true};
}

// Job digests depend on the order of the entries and on zero_disables. To keep existing digests,
// append new entries and set zero_disables on them.
constexpr std::array kTable = {
    Hyperparameter{.name = "eta",
                   .field = &TrainingConfig::learning_rate,
                   .range = kAboveZero,
                   .optimizers = kAll,
                   .help = "learning rate; gd applies it to the summed gradient, not the mean"},
    Hyperparameter{.name = "epochs",
                   .field = &TrainingConfig::epochs,
                   .range = up_to(kEpochsMax),
                   .optimizers = kAll,
                   .zero_disables = true,
                   .help = "passes over the training data; per round if the rounds are set"},
    Hyperparameter{.name = "steps-per-round",
                   .field = &TrainingConfig::steps_per_round,
                   .range = up_to(kStepsMax),
                   .optimizers = kMiniBatchOptimizers,
                   .zero_disables = true,
                   .help = "optimiser steps per shard in each round"},
    Hyperparameter{.name = "min-loss-change",
                   .field = &TrainingConfig::min_loss_change,
                   .range = {},
                   .optimizers = kGd,
                   .default_value = TrainingConfig().min_loss_change,
                   .help = "stop a task when its loss per 1500 rows changes by at most X; 0: off"},
    Hyperparameter{.name = "batch-size",
                   .field = &TrainingConfig::batch_size,
                   .range = up_to(kBatchMax),
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 64,
                   .help = "rows per mini-batch"},
    Hyperparameter{.name = "momentum",
                   .field = &TrainingConfig::momentum,
                   .range = kFraction,
                   .optimizers = kMomentum,
                   .default_value = TrainingConfig().momentum,
                   .help = "momentum coefficient"},
    Hyperparameter{.name = "weight-decay",
                   .field = &TrainingConfig::weight_decay,
                   .range = {},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .help = "decoupled weight decay"},
    Hyperparameter{.name = "label-smoothing",
                   .field = &TrainingConfig::label_smoothing,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .objective = Objective::kCrossEntropy,
                   .default_value = 0,
                   .help = "probability mass spread uniformly over all classes"},
    Hyperparameter{.name = "dropout",
                   .field = &TrainingConfig::dropout,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "dropout rate of the hidden layers"},
    Hyperparameter{.name = "members",
                   .field = &TrainingConfig::members,
                   .range = {.least = 2, .most = kMembersMax, .whole = true},
                   .optimizers = kMiniBatchOptimizers,
                   .zero_disables = true,
                   .help = "ensemble size; each member holds out one cross-validation fold"},
    Hyperparameter{.name = "eta-inputs",
                   .field = &TrainingConfig::learning_rate_fan_in,
                   .range = {.least = 0, .most = kUnitsMax, .whole = true},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "scale each layer's learning rate by sqrt(N / fan-in); 0: off"},
    Hyperparameter{.name = "dropout-fade",
                   .field = &TrainingConfig::dropout_fade,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "anneal dropout to 0 over this final fraction of training"},
    Hyperparameter{.name = "smooth-start",
                   .field = &TrainingConfig::smooth_start,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "initial weight gain for inputs that are not piecewise-linear bins"},
    Hyperparameter{.name = "embedding-rate",
                   .field = &TrainingConfig::embedding_rate,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "learning rate of category and text embeddings"},
    Hyperparameter{.name = "category-dropout",
                   .field = &TrainingConfig::category_dropout,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "probability of treating an embedded category as unknown"},
    Hyperparameter{.name = "text-dropout",
                   .field = &TrainingConfig::text_dropout,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "probability of dropping a term of a text"},
    Hyperparameter{.name = "input-scale-rate",
                   .field = &TrainingConfig::input_scale_rate,
                   .range = kFraction,
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "learning rate of the per-input scales; 0: off"},
    Hyperparameter{.name = "input-l1",
                   .field = &TrainingConfig::input_l1,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "L1 shrinkage of the first layer; 0: off"},
    Hyperparameter{.name = "relevance-power",
                   .field = &TrainingConfig::relevance_power,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "scale inputs by their relevance to this power; 0: off"},
    Hyperparameter{.name = "output-init-scale",
                   .field = &TrainingConfig::output_init_scale,
                   .range = {.least = 0, .most = 10},
                   .optimizers = kMiniBatchOptimizers,
                   .default_value = 0,
                   .zero_disables = true,
                   .help = "initial weight gain of the output layer; 0: off"},
};

}  // namespace

std::span<const Hyperparameter> hyperparameters() { return kTable; }

const Hyperparameter* find_hyperparameter(std::string_view name) {
  const std::span<const Hyperparameter> all = hyperparameters();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Hyperparameter& parameter) {
    return parameter.name == name;
  });
  return found == all.end() ? nullptr : &*found;
}

std::string option_name(std::string_view key) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kOptionsByKey = {{
      {"eta", "--learning-rate"},
      {"eta-inputs", "--lr-fan-in"},
      {"dropout-fade", "--dropout-anneal"},
      {"server-eta", "--server-learning-rate"},
  }};
  for (const auto& [known_key, option] : kOptionsByKey) {
    if (known_key == key) {
      return std::string(option);
    }
  }
  return "--" + std::string(key);
}

std::string api_name(std::string_view key) {
  std::string name = option_name(key).substr(2);
  std::ranges::replace(name, '-', '_');
  return name;
}

bool Hyperparameter::applies_to(Optimizer optimizer) const {
  return std::ranges::contains(optimizers, optimizer);
}

double Hyperparameter::get(const TrainingConfig& rule) const {
  return std::visit([&](auto member) { return static_cast<double>(rule.*member); }, field);
}

void Hyperparameter::set(TrainingConfig& rule, double value) const {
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
    throw invalid_input(option_name(name).substr(2) + " must be " + range.description());
  }
}

}  // namespace gradmill::ml
