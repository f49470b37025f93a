#include "model/ensemble_model.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <list>
#include <mutex>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/inference/predictor.h"
#include "model/evaluation/difficulty.h"
#include "model/tabular_model.h"

namespace gradmill::model {
namespace {

/// Keeps the most recently used predictors for reuse. A predictor's buffers can be many times the
/// size of its model, so all models of the process share one bound. Thread-safe.
class PredictorPool {
 public:
  using Prepared = std::shared_ptr<const ml::PreparedModel>;

  /// Models share ownership of the pool, so that a model may outlive static destruction.
  [[nodiscard]] static std::shared_ptr<PredictorPool> shared() {
    static const auto pool = std::make_shared<PredictorPool>();
    return pool;
  }

  [[nodiscard]] std::unique_ptr<ml::Predictor> acquire(const Prepared& prepared) {
    std::unique_lock lock(mutex_);
    const auto found = std::ranges::find(idle_, prepared.get(), &Entry::prepared);
    if (found == idle_.end()) {
      lock.unlock();
      return std::make_unique<ml::Predictor>(prepared);
    }
    std::unique_ptr<ml::Predictor> predictor = std::move(found->predictor);
    idle_.erase(found);
    return predictor;
  }

  void release(const Prepared& prepared, std::unique_ptr<ml::Predictor> predictor) {
    constexpr std::size_t kIdleMax = 32;
    const std::lock_guard lock(mutex_);
    idle_.push_front({prepared.get(), std::move(predictor)});
    if (idle_.size() > kIdleMax) {
      idle_.pop_back();
    }
  }

  void evict(const Prepared& prepared) {
    const std::lock_guard lock(mutex_);
    idle_.remove_if([&](const Entry& entry) { return entry.prepared == prepared.get(); });
  }

 private:
  struct Entry {
    const ml::PreparedModel* prepared = nullptr;
    std::unique_ptr<ml::Predictor> predictor;
  };

  std::mutex mutex_;
  std::list<Entry> idle_;
};

Predictions run_predictor(ml::Predictor& predictor,
                          const RawRows& rows,
                          const PredictionLayout& layout,
                          const ml::Decision& decision) {
  Predictions result;
  result.classes.resize(rows.rows * layout.class_bytes());
  result.values.resize(rows.rows * layout.value_bytes());
  auto* const classes = reinterpret_cast<std::uint16_t*>(result.classes.data());
  auto* const probabilities = reinterpret_cast<float*>(result.values.data());
  const auto start = std::chrono::steady_clock::now();
  if (layout.target_count > 0) {
    predictor.predict_outputs(view_of(rows), reinterpret_cast<double*>(result.values.data()));
  } else if (layout.probabilities == 0 && !decision.is_tuned()) {
    predictor.predict(view_of(rows), classes, probabilities);
  } else {
    const std::size_t width = decision.is_tuned() ? decision.factors.size() : layout.probabilities;
    std::vector<double> all(rows.rows * width);
    predictor.predict_outputs(view_of(rows), all.data());
    float* next = probabilities;
    for (std::size_t row = 0; row < rows.rows; ++row) {
      const std::span<const double> own(&all[row * width], width);
      classes[row] = static_cast<std::uint16_t>(decision.choose(own));
      next = std::ranges::copy(layout.probabilities > 0 ? own : own.subspan(classes[row], 1), next)
                 .out;
    }
  }
  result.compute_ns = std::chrono::nanoseconds(std::chrono::steady_clock::now() - start).count();
  return result;
}

/// Overwrites each row's top class and its probability in `all` with those from `top_class`.
void copy_top_class(const Predictions& top_class,
                    const PredictionLayout& layout,
                    Predictions& all) {
  const PredictionsView predicted = top_class.view({});
  for (std::size_t row = 0; row < predicted.rows(); ++row) {
    const std::optional<RowPrediction> top = predicted.at(row);
    if (top && all.view(layout).at(row)) {
      std::memcpy(&all.classes[row * layout.class_bytes()], &top->index, sizeof top->index);
      std::memcpy(&all.values[row * layout.value_bytes() + top->index * sizeof(float)],
                  &top->probability,
                  sizeof top->probability);
    }
  }
}

class EnsembleModel final : public TabularModel {
 public:
  EnsembleModel(Signature signature, const formats::ModelFile& file, Probabilities probabilities)
      : signature_(std::move(signature)),
        served_layout_(served_layout(
            file.problem, file.members.size(), file.backbone || file.metadata.contains("encoder"))),
        layout_(served_layout_),
        prepared_(
            std::make_shared<const ml::PreparedModel>(file.problem, file.members, file.crosses)),
        difficulty_(evaluation::Difficulty::of(file)) {
    if (difficulty_) {
      prepared_difficulty_ = std::make_shared<const ml::PreparedModel>(
          difficulty_->network.problem, difficulty_->network.members, difficulty_->network.crosses);
      layout_.has_scales = served_layout_.has_scales = true;
    }
    if (probabilities == Probabilities::kAll) {
      layout_.probabilities = file.problem.class_count();
    }
  }
  EnsembleModel(const EnsembleModel&) = delete;
  EnsembleModel& operator=(const EnsembleModel&) = delete;
  ~EnsembleModel() override {
    pool_->evict(prepared_);
    pool_->evict(prepared_difficulty_);
  }

  [[nodiscard]] const Signature& signature() const override { return signature_; }
  [[nodiscard]] PredictionLayout layout() const override { return layout_; }
  [[nodiscard]] std::uint64_t bytes() const override {
    return prepared_->bytes() + (difficulty_ ? prepared_difficulty_->bytes() : 0);
  }

 private:
  [[nodiscard]] std::size_t chunk_rows(const Batch& batch) const override {
    return std::holds_alternative<RawRows>(batch) ? 4096 : 1024;
  }

  [[nodiscard]] Predictions predict_features(const RawRows& rows) const override {
    if (rows.elements == ElementType::kItem) {
      throw invalid_input("the model takes table rows, not images or texts");
    }
    if (const std::uint32_t features = prepared_->problem().row_width; rows.features != features) {
      throw invalid_input(
          fmt::format("the rows have {} features, the model has {}", rows.features, features));
    }
    std::unique_ptr<ml::Predictor> predictor = pool_->acquire(prepared_);
    Predictions predictions = run_predictor(*predictor, rows, layout_, signature_.decision);
    if (layout_ != served_layout_) {
      // Nodes use a faster top-class kernel that rounds differently, and the results must agree.
      copy_top_class(run_predictor(*predictor, rows, served_layout_, signature_.decision),
                     layout_,
                     predictions);
    }
    pool_->release(prepared_, std::move(predictor));
    if (difficulty_) {
      insert_scales(*difficulty_, rows, predictions);
    }
    return predictions;
  }

  /// `predictions` has its final size, but starts with the predicted values of all rows.
  void insert_scales(const evaluation::Difficulty& difficulty,
                     const RawRows& rows,
                     Predictions& predictions) const {
    const std::size_t targets = layout_.target_count;
    std::vector<double> values(rows.rows * targets);
    std::memcpy(values.data(), predictions.values.data(), values.size() * sizeof(double));
    std::unique_ptr<ml::Predictor> predictor = pool_->acquire(prepared_difficulty_);
    const std::vector<float> scales = difficulty.scales(*predictor, view_of(rows), values);
    pool_->release(prepared_difficulty_, std::move(predictor));
    for (std::size_t row = 0; row < rows.rows; ++row) {
      char* const to = &predictions.values[row * layout_.value_bytes()];
      std::memcpy(to, &values[row * targets], targets * sizeof(double));
      std::memcpy(to + targets * sizeof(double), &scales[row * targets], targets * sizeof(float));
    }
  }

  Signature signature_;
  PredictionLayout served_layout_;
  PredictionLayout layout_;
  PredictorPool::Prepared prepared_;
  std::optional<evaluation::Difficulty> difficulty_;
  PredictorPool::Prepared prepared_difficulty_;
  std::shared_ptr<PredictorPool> pool_ = PredictorPool::shared();
};

}  // namespace

std::shared_ptr<const Model> load_ensemble(const formats::ModelFile& file,
                                           Signature signature,
                                           Probabilities probabilities) {
  return std::make_shared<const EnsembleModel>(std::move(signature), file, probabilities);
}

}  // namespace gradmill::model
