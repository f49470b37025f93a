#include "ml/gradient/batch_kernel.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "ml/gradient/kernel_arguments.h"
#include "ml/gradient/squared_error.h"
#include "ml/inputs/compact_inputs.h"

namespace gradmill::ml {
namespace {

/// Computes to[k] = from[k] - from[k + 1], treating from[count] as zero.
template <class T>
void write_differences(const T* __restrict from, std::size_t count, T* __restrict to) {
  for (std::size_t k = 0; k + 1 < count; ++k) {
    to[k] = from[k] - from[k + 1];
  }
  to[count - 1] = from[count - 1];
}

}  // namespace

// clang-tidy misses that, in a template, the delegated constructor initializes the members.
// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init)
template <class T>
BatchKernel<T>::BatchKernel(const Topology& topology,
                            Activation activation,
                            double label_smoothing,
                            int threads,
                            const Kernels& set)
    : BatchKernel(topology, kernel_activation(activation), threads, set) {
  targets_ = smoothed_targets<T>(label_smoothing, topology.classes());
}

template <class T>
BatchKernel<T>::BatchKernel(const Topology& topology,
                            KernelActivation function,
                            int threads,
                            const Kernels& set)
    : table_(set.table<T>()),
      layout_(topology),
      forward_(layout_, table_, function, threads),
      backward_(layout_, table_, forward_) {}

// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init)
template <class T>
BatchKernel<T>::BatchKernel(const TrainingConfig& rule,
                            int threads,
                            CompactInputs<T>* compact,
                            const Kernels& set)
    : BatchKernel(rule.topology, rule.activation, rule.label_smoothing, threads, set) {
  link_ = rule.output.link;
  compact_ = compact;
}

template <class T>
double BatchKernel<T>::batch(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout) {
  const bool is_compact = compact_ != nullptr;
  GRADMILL_CHECK(samples.features() ==
                 (is_compact ? compact_->row_width() : layout_.topology().features()));
  const Sparsity sparsity = {
      .skips_zeros = negative_gradient == nullptr,
      .sums_by_parts = is_compact ? compact_->writes_differences()
                                  : negative_gradient == nullptr && samples.has_bins()};
  const auto forward_and_loss = [&](std::span<const std::uint32_t> part, const Dropout& mask) {
    if (is_compact) {
      compact_->gather(samples.compact(), part, parameters + layout_.size(), forward_.features());
    } else {
      gather(samples, part, sparsity.sums_by_parts);
    }
    gather_targets(samples, part);
    forward_.run(parameters, part.size(), mask, sparsity, compact_);
    return built_in_loss(part.size());
  };
  return backpropagate(forward_and_loss, rows, parameters, negative_gradient, step, dropout);
}

template <class T>
double BatchKernel<T>::batch(BatchSource<T>& source,
                             std::span<const std::uint32_t> rows,
                             const T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout) {
  const Sparsity sparsity = {.skips_zeros = negative_gradient == nullptr};
  const auto forward_and_loss = [&](std::span<const std::uint32_t> part, const Dropout& mask) {
    source.gather(part, forward_.features());
    forward_.run(parameters, part.size(), mask, sparsity, compact_);
    return source.loss(part, forward_.logits());
  };
  return backpropagate(forward_and_loss, rows, parameters, negative_gradient, step, dropout);
}

template <class T>
UnitPanels<T> BatchKernel<T>::logits(BatchSource<T>& source,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters) {
  GRADMILL_CHECK(!rows.empty() && rows.size() <= kMaxRowsPerPass);
  forward_.reserve(rows.size());
  source.gather(rows, forward_.features());
  forward_.run(parameters, rows.size(), {}, {.skips_zeros = true}, compact_);
  return forward_.logits();
}

template <class T>
template <class Forward>
double BatchKernel<T>::backpropagate(const Forward& forward_and_loss,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters,
                                     T* negative_gradient,
                                     const Step& step,
                                     const Dropout& dropout) {
  GRADMILL_CHECK(!rows.empty());
  GRADMILL_CHECK(negative_gradient != nullptr || rows.size() <= kMaxRowsPerPass);
  double loss = 0;
  for (std::size_t first = 0; first < rows.size() && !this->is_stopped();
       first += kMaxRowsPerPass) {
    const std::size_t count = std::min(kMaxRowsPerPass, rows.size() - first);
    const bool is_last = first + count == rows.size();
    forward_.reserve(count);
    const Dropout dropout_here = dropout.after(first);
    loss += forward_and_loss(rows.subspan(first, count), dropout_here);
    backward_.run(parameters,
                  count,
                  dropout_here,
                  compact_,
                  {negative_gradient, first > 0, is_last ? &step : nullptr});
  }
  return loss;
}

template <class T>
void BatchKernel<T>::gather(const SampleRows<T>& samples,
                            std::span<const std::uint32_t> rows,
                            bool sums_by_parts) {
  const UnitPanels<T> to = forward_.features();
  const std::size_t padded = padded_units<T>(layout_.topology().features());
  const FlushSubnormals flush;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const T* const from = samples.row(rows[k]);
    const std::size_t at_once = sums_by_parts ? kPanelUnits<T> : kLanes<T>;
    for (std::size_t unit = 0; unit < padded; unit += at_once) {
      T* const target = panel_of(to, unit) + k * to.row + unit % kPanelUnits<T>;
      if (sums_by_parts) {
        write_differences(from + unit, std::min(at_once, padded - unit), target);
      } else {
        std::memcpy(target, from + unit, kLaneBytes);
      }
    }
  }
}

template <class T>
void BatchKernel<T>::gather_targets(const SampleRows<T>& samples,
                                    std::span<const std::uint32_t> rows) {
  labels_.resize(rounded_up(rows.size(), kLanes<T>));  // Softmax reads whole vectors of rows.
  regression_targets_.clear();
  for (std::size_t k = 0; k < rows.size(); ++k) {
    if (samples.target_count() == 0) {
      labels_[k] = samples.labels()[rows[k]];
    }
    for (std::size_t target = 0; target < samples.target_count(); ++target) {
      regression_targets_.push_back(samples.link_target(link_, rows[k], target));
    }
  }
}

template <class T>
double BatchKernel<T>::built_in_loss(std::size_t rows) {
  const FlushSubnormals flush;
  if (!regression_targets_.empty()) {
    return half_deviance<T>(
        link_, forward_.logits(), regression_targets_, layout_.topology().outputs(), rows);
  }
  return table_.unit_softmax(forward_.logits(),
                             forward_.scratch(),
                             labels_.data(),
                             layout_.topology().classes(),
                             rows,
                             targets_);
}

template <class T>
void BatchKernel<T>::classify(const SampleRows<T>& samples,
                              const T* parameters,
                              std::span<std::int32_t> classes) {
  GRADMILL_CHECK(samples.features() == layout_.topology().features());
  GRADMILL_CHECK(classes.size() == samples.rows());
  std::vector<std::int32_t> largest(kMaxRowsPerPass);
  for (std::size_t first = 0; first < samples.rows(); first += kMaxRowsPerPass) {
    const std::size_t count = std::min(kMaxRowsPerPass, samples.rows() - first);
    forward_.run_dense(samples.row(first), samples.stride(), parameters, count);
    table_.unit_largest_classes(largest.data(),
                                read_only(forward_.logits()),
                                forward_.scratch(),
                                layout_.topology().classes(),
                                count);
    std::copy_n(largest.data(), count, classes.data() + first);
  }
}

template <class T>
void BatchKernel<T>::predict(const T* features,
                             std::size_t rows,
                             const T* parameters,
                             std::int32_t* classes,
                             T* probabilities) {
  GRADMILL_CHECK(rows <= kMaxRowsPerPass);
  forward_.run_dense(features, layout_.topology().features(), parameters, rows);
  const FlushSubnormals flush;
  table_.unit_most_probable(classes,
                            probabilities,
                            read_only(forward_.logits()),
                            forward_.scratch(),
                            layout_.topology().classes(),
                            rows);
}

template <class T>
void BatchKernel<T>::raw_outputs(
    const T* features, std::size_t stride, std::size_t rows, const T* parameters, T* result) {
  GRADMILL_CHECK(rows <= kMaxRowsPerPass);
  forward_.run_dense(features, stride, parameters, rows);
  copy_outputs(rows, result);
}

template <class T>
void BatchKernel<T>::sample_outputs(const SampleRows<T>& samples,
                                    std::span<const std::uint32_t> rows,
                                    const T* parameters,
                                    T* result) {
  if (compact_ == nullptr) {
    return GradientKernel<T>::sample_outputs(samples, rows, parameters, result);
  }
  compact_outputs(samples.compact(), rows, parameters, compact_->writes_differences(), result);
}

template <class T>
void BatchKernel<T>::freeze(T* parameters) {
  if (compact_->writes_differences()) {
    std::copy_n(forward_.prefix_sums(parameters), layout_.layer(0).bias, parameters);
  }
}

template <class T>
void BatchKernel<T>::frozen_outputs(const CompactRows& from,
                                    std::span<const std::uint32_t> rows,
                                    const T* parameters,
                                    T* result) {
  compact_outputs(from, rows, parameters, /*sums_by_parts=*/false, result);
}

template <class T>
void BatchKernel<T>::compact_outputs(const CompactRows& from,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters,
                                     bool sums_by_parts,
                                     T* result) {
  GRADMILL_CHECK(!rows.empty() && rows.size() <= kMaxRowsPerPass);
  forward_.reserve(rows.size());
  compact_->gather(from, rows, parameters + layout_.size(), forward_.features());
  forward_.run(
      parameters, rows.size(), {}, {.skips_zeros = true, .sums_by_parts = sums_by_parts}, compact_);
  copy_outputs(rows.size(), result);
}

template <class T>
void BatchKernel<T>::copy_outputs(std::size_t rows, T* result) {
  const UnitPanels<T> from = forward_.logits();
  const std::size_t out = layout_.topology().outputs();
  for (std::size_t unit = 0; unit < out; unit += kPanelUnits<T>) {
    const std::size_t units = std::min(kPanelUnits<T>, out - unit);
    for (std::size_t row = 0; row < rows; ++row) {
      std::copy_n(panel_of(from, unit) + row * from.row, units, result + row * out + unit);
    }
  }
}

template class BatchKernel<float>;
template class BatchKernel<double>;

}  // namespace gradmill::ml
