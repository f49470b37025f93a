#include "ml/gradient/eigen_kernel.h"

#include <algorithm>
#include <cmath>
#include <functional>

#include "base/check.h"
#include "ml/threads/parallel.h"
#include "ml/threads/parallel_region.h"

namespace gradmill::ml {
namespace {

/// The number of rows that a thread processes at a time.
constexpr std::size_t kEigenRows = 128;

}  // namespace

template <class T>
EigenKernel<T>::EigenKernel(const Topology& topology,
                            Activation activation,
                            double label_smoothing,
                            int threads,
                            Objective objective,
                            const Kernels& set)
    : passes_(std::get<EigenPasses<T>>(set.eigen->passes)),
      flat_(layer_views(topology)),
      net_{flat_, activation, label_smoothing, objective},
      threads_(std::max(1, threads)) {
  for (LayerView& layer : net_.layers) {
    layer.weight = size_;
    layer.bias = size_ + rounded_up(std::size_t{layer.out} * layer.in, kLanes<T>);
    size_ = layer.bias + rounded_up(layer.out, kLanes<T>);
  }
}

template <class T>
void EigenKernel<T>::import_parameters(std::span<const T> flat, T* block) const {
  std::fill_n(block, size_, T(0));
  for (std::size_t n = 0; n < flat_.size(); ++n) {
    const LayerView& from = flat_[n];
    std::copy_n(&flat[from.weight], from.bias - from.weight, block + net_.layers[n].weight);
    std::copy_n(&flat[from.bias], from.out, block + net_.layers[n].bias);
  }
}

template <class T>
void EigenKernel<T>::export_parameters(const T* block, std::span<T> flat) const {
  for (std::size_t n = 0; n < flat_.size(); ++n) {
    const LayerView& to = flat_[n];
    std::copy_n(block + net_.layers[n].weight, to.bias - to.weight, &flat[to.weight]);
    std::copy_n(block + net_.layers[n].bias, to.out, &flat[to.bias]);
  }
}

template <class T>
double EigenKernel<T>::batch(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout) {
  GRADMILL_CHECK(samples.features() == net_.layers.front().in && !rows.empty());
  if (negative_gradient == nullptr) {
    if (gradient_buffer_.size() == 0) {
      gradient_buffer_ = AlignedArray<T>(size_);
    }
    negative_gradient = gradient_buffer_.data();
  }
  const FlushSubnormals flush;
  const double loss = sum_blocks({samples, rows, dropout}, parameters, negative_gradient);
  for (const LayerView& layer : net_.layers) {
    const std::size_t biases = rounded_up(layer.out, kLanes<T>);
    step({layer.weight,
          layer.bias - layer.weight,
          true,
          negative_gradient + layer.weight,
          layer.in});
    step({layer.bias, biases, false, negative_gradient + layer.bias});
  }
  return loss;
}

/// Computes the gradients of blocks of rows in parallel. The `ordered` section adds them in block
/// order, so the sum does not depend on the thread count, as it would with a `reduction` clause.
template <class T>
double EigenKernel<T>::sum_blocks(const RowBatch<T>& batch,
                                  const T* parameters,
                                  T* negative_gradient) const {
  const std::size_t rows = batch.rows.size();
  double loss = 0;
  std::fill_n(negative_gradient, size_, T(0));
  RegionGuard guard;
#pragma omp parallel for ordered schedule(dynamic) num_threads(threads_) if (rows > kEigenRows)
  for (std::size_t first = 0; first < rows; first += kEigenRows) {
    if (this->is_stopped()) {
      continue;
    }
    const FlushSubnormals flush;
    AlignedArray<T> block_gradient;
    double block_loss = 0;
    guard.run([&] {
      const RowBatch<T> block = {batch.samples,
                                 batch.rows.subspan(first, std::min(kEigenRows, rows - first)),
                                 batch.dropout.after(first)};
      if (first > 0) {  // No other block touches the sum before the first one has finished.
        block_gradient = AlignedArray<T>(size_);
      }
      block_loss = passes_.gradient(
          net_, block, parameters, first > 0 ? block_gradient.data() : negative_gradient);
    });
#pragma omp ordered
    guard.run([&] {
      std::transform(negative_gradient,
                     negative_gradient + block_gradient.size(),
                     block_gradient.data(),
                     negative_gradient,
                     std::plus<>());
      loss += block_loss;
    });
  }
  guard.rethrow();
  return loss;
}

/// Returns class probabilities for up to kMaxRowsPerPass rows, valid until the next call.
template <class T>
const T* EigenKernel<T>::probabilities(const T* features,
                                       std::size_t stride,
                                       std::size_t rows,
                                       const T* parameters) {
  const std::size_t size = rows * net_.layers.back().out;
  if (probabilities_.size() < size) {
    probabilities_ = AlignedArray<T>::uninitialized(size);
  }
  forward({features, stride, rows}, parameters, OutputKind::kProbabilities, probabilities_.data());
  return probabilities_.data();
}

template <class T>
void EigenKernel<T>::classify(const SampleRows<T>& samples,
                              const T* parameters,
                              std::span<std::int32_t> classes) {
  GRADMILL_CHECK(samples.features() == net_.layers.front().in);
  GRADMILL_CHECK(classes.size() == samples.rows());
  const std::size_t width = net_.layers.back().out;
  for (std::size_t first = 0; first < samples.rows(); first += this->kMaxRowsPerPass) {
    const std::size_t count = std::min(this->kMaxRowsPerPass, samples.rows() - first);
    const T* p = probabilities(samples.row(first), samples.stride(), count, parameters);
    for (std::size_t row = first; row < first + count; ++row, p += width) {
      const auto best = static_cast<std::int32_t>(std::max_element(p, p + width) - p);
      classes[row] = std::isnan(*p) ? -1 : best;
    }
  }
}

template <class T>
void EigenKernel<T>::predict(const T* features,
                             std::size_t rows,
                             const T* parameters,
                             std::int32_t* classes,
                             T* probabilities) {
  GRADMILL_CHECK(rows <= this->kMaxRowsPerPass);
  const std::size_t width = net_.layers.back().out;
  const T* p = this->probabilities(features, net_.layers.front().in, rows, parameters);
  for (std::size_t row = 0; row < rows; ++row, p += width) {
    const T* const best = std::max_element(p, p + width);
    classes[row] = static_cast<std::int32_t>(best - p);
    probabilities[row] = *best;
  }
}

template <class T>
void EigenKernel<T>::raw_outputs(
    const T* features, std::size_t stride, std::size_t rows, const T* parameters, T* result) {
  forward({features, stride, rows}, parameters, OutputKind::kRaw, result);
}

template <class T>
void EigenKernel<T>::forward(const FeatureRows<T>& samples,
                             const T* parameters,
                             OutputKind kind,
                             T* result) const {
  const std::size_t blocks = rounded_up(samples.rows, kEigenRows) / kEigenRows;
  coarse_parallel_for(blocks, threads_, [&](std::size_t n, int /*worker*/) {
    const FlushSubnormals flush;
    const std::size_t first = n * kEigenRows;
    const FeatureRows<T> block = {samples.features + first * samples.stride,
                                  samples.stride,
                                  std::min(kEigenRows, samples.rows - first)};
    passes_.outputs(net_, block, parameters, kind, result + first * net_.layers.back().out);
  });
}

template class EigenKernel<float>;
template class EigenKernel<double>;

}  // namespace gradmill::ml
