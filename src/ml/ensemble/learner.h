// The interface between a learning algorithm and the code that schedules, stores, selects and
// reports its fits.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "ml/ensemble/fit_control.h"
#include "ml/ensemble/fit_record.h"
#include "ml/inference/member.h"
#include "ml/problem.h"
#include "ml/shard.h"

namespace gradmill::ml {

class FitInRounds;
class Learner;
using LearnerPtr = std::shared_ptr<const Learner>;

/// The names and values of hyperparameters, in the order in which they are displayed.
using HyperparameterValues = std::vector<std::pair<std::string, std::string>>;

/// A shard in a learner's own memory layout. Executors cache it between fits.
struct LearnerData {
  std::shared_ptr<const void> rows;
  std::uint64_t bytes = 0;  ///< Its memory use, excluding `borrowed`.
  SharedBytes borrowed{};   ///< BorrowedShard::owner, if `rows` reads the features in place.
};

/// What a fit needs, for choosing candidates and for bounding messages.
struct FitCost {
  double work = 0;               ///< A network's floating-point operations, or their equivalent.
  std::uint64_t parameters = 0;  ///< An upper bound on the values in the fitted member.
  std::uint64_t bytes_max = 0;   ///< An upper bound on its parameter bytes and on any checkpoint.
  double latency_max = 0;        ///< An upper bound on the Member::latency() of the fitted member.
};

/// The network that turns an input into the row of a member, if the learner has trained it too.
struct TrainedBackbone {
  std::string_view file;       ///< A model file without members. Views the fit's parameters.
  std::uint32_t features = 0;  ///< The width of its output.
  /// After fine-tuning: `frozen_METRIC` and `fine_tuned_METRIC`, on the same held-out rows. If they
  /// are equal, the log loss decides, and is reported too.
  std::map<std::string, double> scores{};
  bool is_frozen = false;  ///< Whether it is unchanged, because fine-tuning was no better.
};

/// How much larger than a candidate its successor is.
enum class Growth {
  kAtOnce,   ///< Large enough for the hardest small tables.
  kGradual,  ///< About three times the work, so that validation can decide after each step.
};

/// A learning algorithm with all its hyperparameters, like an unfitted scikit-learn estimator. Each
/// candidate of an ensemble is a Learner. Immutable and thread-safe.
class Learner {
 public:
  Learner(Problem problem, std::uint32_t folds, std::uint64_t seed)
      : problem_(std::move(problem)), folds_(folds), seed_(seed) {}
  virtual ~Learner() = default;

  [[nodiscard]] const Problem& problem() const { return problem_; }
  /// Returns the number of cross-validation folds; see Shard::blocks. With one fold, a single fit
  /// holds out block 0.
  [[nodiscard]] std::uint32_t folds() const { return folds_; }
  [[nodiscard]] std::uint64_t seed() const { return seed_; }

  /// Returns the name under which the algorithm is registered, such as "mlp".
  [[nodiscard]] virtual std::string_view name() const = 0;
  /// Returns the object from which the registered LearnerFactory creates an equal learner.
  [[nodiscard]] virtual nlohmann::json settings() const = 0;
  /// Returns the hyperparameters that have an effect.
  [[nodiscard]] virtual HyperparameterValues hyperparameters() const = 0;
  /// Returns an object with the few values that tell candidates apart in a table.
  [[nodiscard]] virtual nlohmann::ordered_json summary() const = 0;
  [[nodiscard]] virtual FitCost cost(std::uint64_t rows) const = 0;
  /// Returns how many of BorrowedShard::cross_inputs it uses.
  [[nodiscard]] virtual std::uint32_t cross_inputs() const { return 0; }

  /// Converts a shard that matches problem().
  [[nodiscard]] virtual LearnerData prepare(const BorrowedShard& shard) const = 0;
  /// Learners with equal keys can share the result of prepare().
  [[nodiscard]] virtual std::string data_key() const { return std::string(name()); }
  /// Trains on all folds but the one that `request` holds out, and resumes from `checkpoint` unless
  /// that is empty. The result must be bit-identical on every machine, wherever the fit yields.
  /// Throws Error(kInvalidInput) if the arguments are inconsistent.
  [[nodiscard]] virtual FitResult fit(const LearnerData& data,
                                      const FitRequest& request,
                                      std::string_view checkpoint,
                                      const FitControl& control) const = 0;

  /// Returns how to fit rows that are divided among shards, or null if that is not possible.
  [[nodiscard]] virtual std::shared_ptr<const FitInRounds> in_rounds() const { return nullptr; }

  /// Returns whether untrusted bytes could be the FitRecord::parameters of a fit.
  [[nodiscard]] virtual bool accepts(std::string_view parameters) const = 0;
  /// Creates the model of a fit, with a classifier's logits multiplied by `inverse_temperature`.
  /// Without parameters, the member only describes such a model, for checks before training.
  [[nodiscard]] virtual MemberPtr member(std::string_view parameters,
                                         double inverse_temperature) const = 0;

  /// Returns a copy that standardises with `moments`, or null if this learner does not take tables.
  [[nodiscard]] virtual LearnerPtr with_moments(const Standardization& /*moments*/) const {
    return nullptr;
  }

  /// Returns the backbone of member(), if that does not take the learner's own rows. Such a learner
  /// has one fold, and must be its job's only candidate.
  [[nodiscard]] virtual std::optional<TrainedBackbone> trained_backbone(
      std::string_view /*parameters*/) const {
    return std::nullopt;
  }

  // A learner may offer larger candidates.

  /// Returns whether the learning curves of these fits suggest that larger() would do better.
  [[nodiscard]] virtual bool underfits(std::span<const FitRecord* const> /*fits*/,
                                       Growth /*growth*/) const {
    return false;
  }
  /// Returns a candidate with more capacity, or null.
  [[nodiscard]] virtual LearnerPtr larger(Growth /*growth*/) const { return nullptr; }

 private:
  Problem problem_;
  std::uint32_t folds_;
  std::uint64_t seed_;
};

/// Creates a learner from untrusted settings. Throws Error(kInvalidInput) or a JSON exception.
using LearnerFactory = LearnerPtr (*)(const nlohmann::json& settings);

/// Returns the name and the version of a library that affects a learner's results.
using LibraryVersion = std::string (*)();

/// Lets jobs have candidates of the algorithm `name`. Thread-safe and idempotent.
void register_learner(const std::string& name,
                      LearnerFactory factory,
                      LibraryVersion library = nullptr);

/// Returns kernel_id() and the versions of the libraries that registered learners use. Processes
/// with equal IDs give bit-identical results.
[[nodiscard]] std::string arithmetic_id();

/// Convert a learner to and from {"learner": NAME, "settings": …}; see base/json_codec.h.
[[nodiscard]] nlohmann::json write_json(const LearnerPtr& learner);
void read_json(const nlohmann::json& source, LearnerPtr& learner);

}  // namespace gradmill::ml
