#include "ml/training/evaluator.h"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <span>
#include <variant>

#include "ml/gradient/block_kernel.h"
#include "ml/gradient/compact_kernel.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/numerics/aligned.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

std::vector<EvaluatedRow> compare_with_labels(const std::int32_t* labels,
                                              const std::vector<std::int32_t>& classes) {
  std::vector<EvaluatedRow> rows(classes.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    rows[row] = {labels[row], classes[row], zero_one_loss(labels[row], classes[row])};
  }
  return rows;
}

/// Evaluates one row from the network's raw outputs.
template <class T>
EvaluatedRow evaluate_outputs(const OutputTransform& output,
                              const SampleRows<T>& samples,
                              std::size_t row,
                              std::span<const T> outputs) {
  if (samples.target_count() == 0) {
    const std::int32_t label = samples.labels()[row];
    const std::int32_t predicted = most_probable_class(outputs);
    return {label, predicted, zero_one_loss(label, predicted)};
  }
  return {.error = mean_squared_error(outputs.size(), [&](std::size_t k) {
            return samples.prediction(output, outputs[k], k) - samples.raw_targets(row)[k];
          })};
}

}  // namespace

class Evaluator::Network {
 public:
  Network() = default;
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;
  virtual ~Network() = default;
  [[nodiscard]] virtual std::vector<EvaluatedRow> evaluate(const Samples& samples) = 0;
};

template <class T>
class Evaluator::BlockNetwork final : public Network {
 public:
  BlockNetwork(const TrainingConfig& rule, std::string_view parameters, int threads)
      : kernel_(rule.topology, rule.activation, threads),
        parameters_(parameters_from<T>(parameters)) {}

  [[nodiscard]] std::vector<EvaluatedRow> evaluate(const Samples& samples) override {
    const auto& blocks = std::get<SampleBlocks<T>>(samples.layout);
    std::vector<std::int32_t> classes(blocks.rows());
    kernel_.classify(blocks, parameters_, classes);
    return compare_with_labels(blocks.labels_of(0), classes);
  }

 private:
  BlockKernel<T> kernel_;
  std::vector<T> parameters_;
};

template <class T>
class Evaluator::BatchNetwork final : public Network {
 public:
  BatchNetwork(const TrainingConfig& rule, std::string_view parameters, int threads)
      : standardization_(rule.standardization),
        output_(rule.output),
        kernel_(make_gradient_kernel<T>(rule, threads)),
        block_(kernel_->size()) {
    kernel_->import_parameters(parameters_from<T>(parameters), block_.data());
  }

  [[nodiscard]] std::vector<EvaluatedRow> evaluate(const Samples& samples) override {
    const auto& rows = std::get<SampleRows<T>>(samples.layout);
    if (rows.target_count() > 0) {
      return regression_errors(rows);
    }
    std::vector<std::int32_t> classes(rows.rows());
    kernel_->classify(rows, block_.data(), classes);
    return compare_with_labels(rows.labels(), classes);
  }

 private:
  std::vector<EvaluatedRow> regression_errors(const SampleRows<T>& samples) {
    constexpr std::size_t kMaxRowsPerPass = GradientKernel<T>::kMaxRowsPerPass;
    std::vector<EvaluatedRow> evaluated(samples.rows());
    std::vector<T> predicted(std::min(kMaxRowsPerPass, samples.rows()) * samples.target_count());
    for (std::size_t first = 0; first < samples.rows(); first += kMaxRowsPerPass) {
      const std::size_t rows = std::min(kMaxRowsPerPass, samples.rows() - first);
      kernel_->raw_outputs(
          samples.row(first), samples.stride(), rows, block_.data(), predicted.data());
      for (std::size_t row = 0; row < rows; ++row) {
        const std::span targets(samples.targets(first + row), samples.target_count());
        const std::span<const T> outputs(&predicted[row * targets.size()], targets.size());
        const auto residual = [&](std::size_t k) {
          const std::size_t column = samples.features() + k;
          return unstandardized(outputs[k], standardization_, column) -
                 unstandardized(targets[k], standardization_, column);
        };
        evaluated[first + row].error =
            output_ == OutputTransform()
                ? mean_squared_error(targets.size(), residual)
                : evaluate_outputs(output_, samples, first + row, outputs).error;
      }
    }
    return evaluated;
  }

  Standardization standardization_;
  OutputTransform output_;
  std::unique_ptr<GradientKernel<T>> kernel_;
  AlignedArray<T> block_;
};

template <class T>
class Evaluator::CompactNetwork final : public Network {
 public:
  CompactNetwork(const TrainingConfig& rule, std::string_view parameters)
      : output_(rule.output),
        width_(rule.topology.outputs()),
        kernel_(member_spec(rule), rule.activation),
        block_(kernel_.prepare(parameters_from<T>(parameters))) {}

  [[nodiscard]] std::vector<EvaluatedRow> evaluate(const Samples& samples) override {
    constexpr std::size_t kMaxRowsPerPass = GradientKernel<T>::kMaxRowsPerPass;
    const auto& rows = std::get<SampleRows<T>>(samples.layout);
    std::vector<EvaluatedRow> evaluated(rows.rows());
    std::vector<T> outputs(std::min(kMaxRowsPerPass, rows.rows()) * width_);
    for (std::size_t first = 0; first < rows.rows(); first += kMaxRowsPerPass) {
      const std::size_t count = std::min(kMaxRowsPerPass, rows.rows() - first);
      kernel_.raw_outputs(rows.compact().from(first), count, block_.data(), outputs.data());
      for (std::size_t k = 0; k < count; ++k) {
        evaluated[first + k] =
            evaluate_outputs<T>(output_, rows, first + k, {&outputs[k * width_], width_});
      }
    }
    return evaluated;
  }

 private:
  OutputTransform output_;
  std::size_t width_;
  CompactKernel<T> kernel_;
  AlignedArray<T> block_;
};

Evaluator::Evaluator(const TrainingConfig& rule, std::string_view parameters, int threads) {
  const auto make = [&]<class T>(T /*element*/) -> std::unique_ptr<Network> {
    if (!rule.inputs.empty()) {
      return std::make_unique<CompactNetwork<T>>(rule, parameters);
    }
    if (uses_blocks(rule)) {
      return std::make_unique<BlockNetwork<T>>(rule, parameters, threads);
    }
    return std::make_unique<BatchNetwork<T>>(rule, parameters, threads);
  };
  network_ = rule.precision == Precision::kDouble ? make(double{}) : make(float{});
}

Evaluator::Evaluator(Evaluator&&) noexcept = default;
Evaluator& Evaluator::operator=(Evaluator&&) noexcept = default;
Evaluator::~Evaluator() = default;

std::vector<EvaluatedRow> Evaluator::evaluate(const Samples& samples) {
  return network_->evaluate(samples);
}

double errors_of(const std::vector<EvaluatedRow>& rows) {
  return std::accumulate(rows.begin(), rows.end(), 0.0, [](double sum, const EvaluatedRow& row) {
    return sum + row.error;
  });
}

}  // namespace gradmill::ml
