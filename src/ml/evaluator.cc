#include "ml/evaluator.h"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <span>
#include <variant>

#include "ml/aligned.h"
#include "ml/block_kernel.h"
#include "ml/gradient_kernel.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

std::vector<EvaluatedRow> compare_with_labels(const std::int32_t* labels,
                                              const std::vector<std::int32_t>& classes) {
  std::vector<EvaluatedRow> rows(classes.size());
  for (std::size_t row = 0; row < rows.size(); ++row) {
    rows[row] = {labels[row], classes[row], row_error(labels[row], classes[row])};
  }
  return rows;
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
  BlockNetwork(const TrainingRule& rule, std::string_view parameters, int threads)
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
  BatchNetwork(const TrainingRule& rule, std::string_view parameters, int threads)
      : standardization_(rule.standardization),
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
        evaluated[first + row].error = row_error(
            targets, &predicted[row * targets.size()], standardization_, samples.features());
      }
    }
    return evaluated;
  }

  Standardization standardization_;
  std::unique_ptr<GradientKernel<T>> kernel_;
  AlignedArray<T> block_;
};

Evaluator::Evaluator(const TrainingRule& rule, std::string_view parameters, int threads) {
  const auto make = [&]<class T>(T /*element*/) -> std::unique_ptr<Network> {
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
