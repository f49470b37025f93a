#include "ml/training/trainer.h"

#include <variant>
#include <vector>

#include "ml/gradient/block_kernel.h"
#include "ml/parameter_bytes.h"
#include "ml/threads/parallel.h"
#include "ml/training/batch_trainer.h"
#include "ml/training/delta.h"
#include "ml/training/full_batch.h"

namespace gradmill::ml {

class Trainer::Impl {
 public:
  explicit Impl(int threads) : threads_(threads) {}

  [[nodiscard]] int threads() const { return threads_; }

  template <class T>
  [[nodiscard]] TrainingResult train(const TrainingConfig& rule,
                                     const SampleBlocks<T>& samples,
                                     std::string_view bytes,
                                     const TaskPosition& /*position*/,
                                     const std::stop_token& stop) const {
    const std::vector<T> start = parameters_from<T>(bytes);
    std::vector<T> parameters = start;
    std::vector<T> negative_gradient(parameters.size());
    BlockKernel<T> kernel(rule.topology, rule.activation, threads_);
    TrainingResult result = full_batch_gradient_descent<T>(
        rule, samples.rows(), parameters, negative_gradient, stop, [&] {
          return kernel.pass(samples, parameters, negative_gradient);
        });
    set_delta<T>(result, start, parameters);
    return result;
  }
  template <class T>
  [[nodiscard]] TrainingResult train(const TrainingConfig& rule,
                                     const SampleRows<T>& samples,
                                     std::string_view bytes,
                                     const TaskPosition& position,
                                     const std::stop_token& stop) {
    return batches<T>(rule).train(rule, samples, bytes, position, stop);
  }

 private:
  template <class T>
  BatchTrainer<T>& batches(const TrainingConfig& rule) {
    auto* const last = std::get_if<BatchTrainer<T>>(&last_);
    if (last != nullptr && last->is_compatible(rule)) {
      return *last;
    }
    return last_.emplace<BatchTrainer<T>>(rule, threads_);
  }

  int threads_;
  std::variant<std::monostate, BatchTrainer<float>, BatchTrainer<double>> last_;
};

Trainer::Trainer(int threads) : impl_(std::make_unique<Impl>(threads)) {}
Trainer::Trainer(Trainer&&) noexcept = default;
Trainer& Trainer::operator=(Trainer&&) noexcept = default;
Trainer::~Trainer() = default;

TrainingResult Trainer::train(const TrainingConfig& rule,
                              const Samples& samples,
                              std::string_view parameters,
                              const TaskPosition& position,
                              const std::stop_token& stop) {
  TrainingResult result;
  with_team(training_team_size(impl_->threads()), [&] {
    result = std::visit(
        [&](const auto& layout) { return impl_->train(rule, layout, parameters, position, stop); },
        samples.layout);
  });
  return result;
}

}  // namespace gradmill::ml
