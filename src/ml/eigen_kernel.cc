#include "ml/eigen_kernel.h"

#include <algorithm>
#include <cmath>
#include <functional>

#include "base/check.h"
#include "ml/parallel.h"

namespace gradmill::ml {

template <class T>
EigenKernel<T>::EigenKernel(const Topology& topology,
                            Activation activation,
                            double label_smoothing,
                            int threads,
                            Objective objective)
    : flat_(layer_views(topology)),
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
    if (descent_.size() == 0) {
      descent_ = AlignedArray<T>(size_);
    }
    negative_gradient = descent_.data();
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

/// Threads share out the blocks, whose gradients are added up one after the other, so that the sums
/// do not depend on the threads.
template <class T>
double EigenKernel<T>::sum_blocks(const RowBatch<T>& batch,
                                  const T* parameters,
                                  T* negative_gradient) const {
  struct Part {
    AlignedArray<T> negative_gradient;
    double loss = 0;
  };
  // So many that a thread that gets no processor holds up little, and few enough to keep.
  const std::size_t rows_at_once = 4 * static_cast<std::size_t>(threads_) * kEigenRows;
  double loss = 0;
  std::fill_n(negative_gradient, size_, T(0));
  for (std::size_t next = 0; next < batch.rows.size() && !this->is_stopped();
       next += rows_at_once) {
    const auto rows = batch.rows.subspan(next, std::min(rows_at_once, batch.rows.size() - next));
    std::vector<Part> parts(rounded_up(rows.size(), kEigenRows) / kEigenRows);
    parallel_for(parts.size(), threads_, [&](std::size_t n, int /*worker*/) {
      const std::size_t first = n * kEigenRows;
      const RowBatch<T> block = {batch.samples,
                                 rows.subspan(first, std::min(kEigenRows, rows.size() - first)),
                                 batch.dropout.after(next + first)};
      parts[n].negative_gradient = AlignedArray<T>(size_);
      parts[n].loss = eigen_gradient(net_, block, parameters, parts[n].negative_gradient.data());
    });
    for (const Part& part : parts) {
      std::transform(negative_gradient,
                     negative_gradient + size_,
                     part.negative_gradient.data(),
                     negative_gradient,
                     std::plus<>());
      loss += part.loss;
    }
  }
  return loss;
}

/// Of up to kMaxRowsPerPass rows; they last until the next call.
template <class T>
const T* EigenKernel<T>::probabilities(const T* features,
                                       std::size_t stride,
                                       std::size_t rows,
                                       const T* parameters) {
  const std::size_t size = rows * net_.layers.back().out;
  if (probabilities_.size() < size) {
    probabilities_ = AlignedArray<T>::uninitialized(size);
  }
  raw_outputs(features, stride, rows, parameters, probabilities_.data());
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
  parallel_for(rounded_up(rows, kEigenRows) / kEigenRows, threads_, [&](std::size_t n, int) {
    const std::size_t first = n * kEigenRows;
    eigen_outputs<T>(net_,
                     {features + first * stride, stride, std::min(kEigenRows, rows - first)},
                     parameters,
                     result + first * net_.layers.back().out);
  });
}

template class EigenKernel<float>;
template class EigenKernel<double>;

}  // namespace gradmill::ml
