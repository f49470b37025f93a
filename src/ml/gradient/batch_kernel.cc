#include "ml/gradient/batch_kernel.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "ml/gradient/kernel_arguments.h"
#include "ml/gradient/squared_error.h"
#include "ml/inputs/compact_inputs.h"
#include "ml/threads/parallel.h"

namespace gradmill::ml {
namespace {

// Inputs per gradient chunk. A chunk is small enough to stay in the cache until the optimiser reads
// it.
template <class T>
constexpr std::size_t kChunkInputs = kPanelUnits<T>;

template <class T>
std::size_t padded_units(std::size_t units) {
  return rounded_up(units, kLanes<T>);
}

template <class T>
UnitPanels<T> from_row(const UnitPanels<T>& panels, std::size_t row) {
  return {panels.at + row * panels.row, panels.row, panels.panel};
}

template <class T>
UnitPanels<const T> read_only(const UnitPanels<T>& panels) {
  return {panels.at, panels.row, panels.panel};
}

/// Returns the start of the panel that contains column `unit`.
template <class T>
T* panel_of(const UnitPanels<T>& panels, std::size_t unit) {
  return panels.at + unit / kPanelUnits<std::remove_const_t<T>> * panels.panel;
}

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
      topology_(topology),
      function_(function),
      threads_(std::max(1, threads)) {
  for (const LayerView& view : layer_views(topology)) {
    const std::size_t vectors = rounded_up(view.out, kLanes<T>) / kLanes<T>;
    const std::size_t padded = vectors * kLanes<T>;
    const std::size_t weights = padded * view.in;
    layers_.push_back({view.in, view.out, vectors, size_, size_ + weights});
    size_ += weights + padded;
    plan_work(layers_.size() - 1);
  }
  outputs_.resize(layers_.size());
  nonzero_inputs_.resize(layers_.size());
  pre_dropout_outputs_.resize(layers_.size() - 1);
}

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

/// Views a buffer as a [rows_reserved_][units] matrix in panel layout. A matrix narrower than one
/// panel is padded only to the SIMD width.
template <class T>
UnitPanels<T> BatchKernel<T>::panels(AlignedArray<T>& buffer, std::size_t units) const {
  const std::size_t row = std::min(kPanelUnits<T>, padded_units<T>(units));
  return {buffer.data(), row, row * rows_reserved_};
}

/// Returns the activations of layer n, which backpropagation overwrites with deltas.
template <class T>
UnitPanels<T> BatchKernel<T>::outputs(std::size_t n) {
  return panels(outputs_[n], layers_[n].out);
}

/// Returns the input matrix of layer n during training.
template <class T>
UnitPanels<const T> BatchKernel<T>::inputs(std::size_t n) {
  return read_only(n > 0 ? outputs(n - 1) : panels(features_, topology_.features()));
}

template <class T>
void BatchKernel<T>::plan_work(std::size_t n) {
  const Layer& layer = layers_[n];
  std::vector<Work>& work = work_.emplace_back();
  const std::size_t units = layer.vectors * kLanes<T>;
  for (std::size_t unit = 0; unit < units; unit += kPanelUnits<T>) {
    const std::size_t width = std::min(kPanelUnits<T>, units - unit);
    for (std::size_t input = 0; input < layer.in; input += kChunkInputs<T>) {
      const std::size_t inputs = std::min(kChunkInputs<T>, layer.in - input);
      const std::size_t offset = layer.weight + unit * layer.in + input * width;
      work.push_back(
          {{offset, inputs * width, true, nullptr, layer.in}, unit, width, input, inputs});
    }
  }
  work.push_back({{layer.bias, units, false}});
  for (Work& part : work) {
    part.chunk.index = chunk_count_++;
    max_chunk_size_ = std::max(max_chunk_size_, part.chunk.size);
  }
}

template <class T>
void BatchKernel<T>::import_parameters(std::span<const T> flat, T* block) const {
  std::fill_n(block, size_, T(0));
  const std::vector<LayerView> views = layer_views(topology_);
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const Layer& layer = layers_[n];
    std::copy_n(flat.data() + views[n].bias, layer.out, block + layer.bias);
    for (const Work& work : work_[n]) {
      const std::size_t last = std::min(layer.out, work.unit + work.width);
      for (std::size_t out = work.unit; out < last; ++out) {
        const T* const from = flat.data() + views[n].weight + out * layer.in + work.first_in;
        T* const to = block + work.chunk.offset + (out - work.unit);
        for (std::size_t i = 0; i < work.inputs; ++i) {
          to[i * work.width] = from[i];
        }
      }
    }
  }
}

template <class T>
void BatchKernel<T>::export_parameters(const T* block, std::span<T> flat) const {
  const std::vector<LayerView> views = layer_views(topology_);
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const Layer& layer = layers_[n];
    std::copy_n(block + layer.bias, layer.out, flat.data() + views[n].bias);
    for (const Work& work : work_[n]) {
      const std::size_t last = std::min(layer.out, work.unit + work.width);
      for (std::size_t out = work.unit; out < last; ++out) {
        T* const to = flat.data() + views[n].weight + out * layer.in + work.first_in;
        const T* const from = block + work.chunk.offset + (out - work.unit);
        for (std::size_t i = 0; i < work.inputs; ++i) {
          to[i] = from[i * work.width];
        }
      }
    }
  }
}

template <class T>
int BatchKernel<T>::threads_for(std::size_t rows) const {
  return threads_ > 1 && is_threaded(topology_, rows) ? threads_ : 1;
}

/// Calls f(first, count) for slices of the rows in parallel. Every slice reads all of the layer's
/// weights, so the slice count is limited to the number of threads likely to be available.
template <class T>
template <class F>
void BatchKernel<T>::for_each_slice(std::size_t rows, const F& f) const {
  const int threads = threads_for(rows);
  const auto parts = static_cast<std::size_t>(useful_parts(threads));
  const std::size_t slice = (rows + parts - 1) / parts;
  parallel_for((rows + slice - 1) / slice, threads, [&](std::size_t k, int) {
    f(k * slice, std::min(slice, rows - k * slice));
  });
}

template <class T>
void BatchKernel<T>::reserve(std::size_t rows) {
  // Softmax reads whole vectors of rows.
  rows = rounded_up(rows, kLanes<T>);
  if (rows <= rows_reserved_) {
    return;
  }
  rows_reserved_ = rows;
  const auto buffer_size = [rows](std::size_t units) {
    const std::size_t padded = padded_units<T>(units);
    return rows * (padded < kPanelUnits<T> ? padded : rounded_up(padded, kPanelUnits<T>));
  };
  features_ = AlignedArray<T>(buffer_size(topology_.features()));
  labels_.resize(rows);
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    outputs_[n] = AlignedArray<T>(buffer_size(layers_[n].out));
  }
  const std::size_t softmax_scratch = kSoftmaxColumns<T> * padded_units<T>(topology_.classes());
  scratch_ = AlignedArray<T>(std::max(rows * kPanelUnits<T>, softmax_scratch));
}

/// Allocates the backpropagation buffers on first use, so that inference does not pay for them.
template <class T>
void BatchKernel<T>::reserve_backward_buffers() {
  if (!transposed_weights_.empty()) {
    return;
  }
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    // Include the spare rows that transpose_panels() writes past the end.
    const std::size_t inputs = rounded_up(layers_[n].in, kLanes<T>);
    transposed_weights_.emplace_back(n > 0 ? inputs * layers_[n].out + kLanes<T> * kPanelUnits<T>
                                           : 0);
  }
  chunks_ = AlignedArray<T>(max_chunk_size_ * static_cast<std::size_t>(threads_));
}

template <class T>
double BatchKernel<T>::batch(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout) {
  const bool is_compact = compact_ != nullptr;
  GRADMILL_CHECK(samples.features() == (is_compact ? compact_->row_width() : topology_.features()));
  sums_by_parts_ = is_compact ? compact_->writes_differences()
                              : negative_gradient == nullptr && samples.has_bins();
  const auto forward_and_loss = [&](std::span<const std::uint32_t> part, const Dropout& mask) {
    if (is_compact) {
      compact_->gather(samples.compact_values(),
                       part,
                       parameters + size_,
                       panels(features_, topology_.features()));
    } else {
      gather(samples, part);
    }
    gather_targets(samples, part);
    training_forward(parameters, part.size(), mask);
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
  sums_by_parts_ = false;
  const auto forward_and_loss = [&](std::span<const std::uint32_t> part, const Dropout& mask) {
    source.gather(part, panels(features_, topology_.features()));
    training_forward(parameters, part.size(), mask);
    return source.loss(part, outputs(layers_.size() - 1));
  };
  return backpropagate(forward_and_loss, rows, parameters, negative_gradient, step, dropout);
}

template <class T>
UnitPanels<T> BatchKernel<T>::logits(BatchSource<T>& source,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters) {
  GRADMILL_CHECK(!rows.empty() && rows.size() <= kMaxRowsPerPass);
  reserve(rows.size());
  sums_by_parts_ = false;
  skips_zeros_ = true;
  source.gather(rows, panels(features_, topology_.features()));
  training_forward(parameters, rows.size(), {});
  return outputs(layers_.size() - 1);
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
  reserve_backward_buffers();
  skips_zeros_ = negative_gradient == nullptr;
  double loss = 0;
  for (std::size_t first = 0; first < rows.size() && !this->is_stopped();
       first += kMaxRowsPerPass) {
    const std::size_t count = std::min(kMaxRowsPerPass, rows.size() - first);
    const bool is_last = first + count == rows.size();
    reserve(count);
    const Dropout dropout_here = dropout.after(first);
    if (needs_pre_dropout_outputs(dropout)) {
      reserve_pre_dropout_outputs();
    }
    loss += forward_and_loss(rows.subspan(first, count), dropout_here);
    for (std::size_t n = layers_.size(); n-- > 0;) {
      if (n > 0) {
        // Copy the weights now: the optimiser updates them before backward() needs the old values.
        const Layer& layer = layers_[n];
        table_.transpose_panels(
            transposed_weights_[n].data(), parameters + layer.weight, layer.out, layer.in);
      } else if (compact_ != nullptr) {
        compact_->backpropagate(outputs(0));
      }
      gradient(n, negative_gradient, count, first > 0, is_last ? &step : nullptr);
      if (n > 0) {
        backward(n, count, dropout_here);
      }
    }
  }
  return loss;
}

template <class T>
void BatchKernel<T>::gather(const SampleRows<T>& samples, std::span<const std::uint32_t> rows) {
  const UnitPanels<T> to = panels(features_, topology_.features());
  const std::size_t padded = padded_units<T>(topology_.features());
  const FlushSubnormals flush;
  for (std::size_t k = 0; k < rows.size(); ++k) {
    const T* const from = samples.row(rows[k]);
    const std::size_t at_once = sums_by_parts_ ? kPanelUnits<T> : kLanes<T>;
    for (std::size_t unit = 0; unit < padded; unit += at_once) {
      T* const target = panel_of(to, unit) + k * to.row + unit % kPanelUnits<T>;
      if (sums_by_parts_) {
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

/// Runs the forward pass through all layers for the rows [first, first + rows).
template <class T>
void BatchKernel<T>::forward(const UnitPanels<const T>& features,
                             const T* parameters,
                             std::size_t first,
                             std::size_t rows) {
  UnitPanels<const T> source = features;
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const Layer& layer = layers_[n];
    const UnitPanels<T> target = from_row(outputs(n), first);
    table_.unit_forward(function_of(n),
                        target,
                        source,
                        parameters + layer.weight,
                        parameters + layer.bias,
                        {layer.vectors, layer.in, rows});
    source = read_only(target);
  }
}

/// Finds the sparsity pattern of a product's left operand, unless the layer is too small to
/// benefit.
template <class T>
void BatchKernel<T>::find_nonzeros(Nonzeros& nonzeros,
                                   const UnitPanels<const T>& matrix,
                                   const LayerSize& size) {
  if (skips_zeros_ && size.in >= kPanelUnits<T> / 2 && size.vectors * kLanes<T> >= kPanelUnits<T>) {
    nonzeros.find(table_, matrix, size.in, size.rows);
  } else {
    nonzeros.mark_dense();
  }
}

/// Returns the prefix sums of the first layer's weights, as needed for summation by parts.
template <class T>
const T* BatchKernel<T>::prefix_sums(const T* parameters) {
  if (prefix_sums_.size() == 0) {
    prefix_sums_ = AlignedArray<T>(layers_[0].bias);
  }
  const FlushSubnormals flush;
  for (const Work& work : work_[0]) {
    if (work.chunk.is_weight) {
      table_.prefix_sums(prefix_sums_.data() + work.chunk.offset,
                         parameters + work.chunk.offset,
                         static_cast<std::ptrdiff_t>(work.width),
                         work.width,
                         work.inputs);
    }
  }
  return prefix_sums_.data();
}

template <class T>
void BatchKernel<T>::training_forward(const T* parameters,
                                      std::size_t rows,
                                      const Dropout& dropout) {
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const Layer& layer = layers_[n];
    const T* const weights =
        n == 0 && sums_by_parts_ ? prefix_sums(parameters) : parameters + layer.weight;
    const bool has_embeddings = n == 0 && compact_ != nullptr && compact_->has_embeddings();
    find_nonzeros(nonzero_inputs_[n], inputs(n), {layer.vectors, layer.in, rows});
    for_each_slice(rows, [&](std::size_t first, std::size_t count) {
      table_.unit_forward(has_embeddings ? KernelActivation::kIdentity : function_of(n),
                          from_row(outputs(n), first),
                          from_row(inputs(n), first),
                          weights,
                          parameters + layer.bias,
                          {layer.vectors, layer.in, count, nonzero_inputs_[n].row_masks(first)});
      if (has_embeddings) {
        compact_->add_embeddings(
            function_of(n), parameters + size_, from_row(outputs(n), first), first, count);
      }
      if (!dropout.is_disabled() && n + 1 < layers_.size()) {
        if (needs_pre_dropout_outputs(dropout)) {
          save_pre_dropout_outputs(n, first, count);
        }
        apply_dropout(dropout, n, first, count);
      }
    });
  }
}

template <class T>
double BatchKernel<T>::built_in_loss(std::size_t rows) {
  const FlushSubnormals flush;
  if (!regression_targets_.empty()) {
    return half_deviance<T>(
        link_, outputs(layers_.size() - 1), regression_targets_, topology_.outputs(), rows);
  }
  return table_.unit_softmax(outputs(layers_.size() - 1),
                             scratch_.data(),
                             labels_.data(),
                             topology_.classes(),
                             rows,
                             targets_);
}

template <class T>
void BatchKernel<T>::gradient(
    std::size_t n, T* negative_gradient, std::size_t rows, bool accumulate, const Step* step) {
  const Layer& layer = layers_[n];
  const UnitPanels<const T> delta = read_only(outputs(n));
  nonzero_inputs_[n].transpose();
  parallel_for(work_[n].size(), threads_for(rows), [&](std::size_t k, int worker) {
    const Work& work = work_[n][k];
    T* const target = negative_gradient != nullptr
                          ? negative_gradient + work.chunk.offset
                          : chunks_.data() + static_cast<std::size_t>(worker) * max_chunk_size_;
    if (work.chunk.is_weight) {
      weight_gradient(n, work, target, rows, accumulate);
      // Each input is a suffix sum of the differences. Convert once, after the batch's last pass.
      if (n == 0 && sums_by_parts_ && step != nullptr) {
        T* const last = target + (work.inputs - 1) * work.width;
        table_.prefix_sums(
            last, last, -static_cast<std::ptrdiff_t>(work.width), work.width, work.inputs);
      }
    } else {
      table_.unit_bias_gradient(target, delta, layer.vectors, rows, accumulate);
    }
    if (step != nullptr) {
      Chunk chunk = work.chunk;
      chunk.negative_gradient = target;
      (*step)(chunk);
    }
  });
}

template <class T>
void BatchKernel<T>::weight_gradient(
    std::size_t n, const Work& work, T* target, std::size_t rows, bool accumulate) {
  table_.unit_gradient(target,
                       work.width,
                       panel_of(outputs(n), work.unit),
                       outputs(n).row,
                       panel_of(inputs(n), work.first_in),
                       inputs(n).row,
                       work.inputs,
                       rows,
                       accumulate,
                       nonzero_inputs_[n].column_masks(work.first_in / kPanelUnits<T>));
}

/// Turns the outputs of layer n - 1 into its deltas.
template <class T>
void BatchKernel<T>::backward(std::size_t n, std::size_t rows, const Dropout& dropout) {
  if (needs_pre_dropout_outputs(dropout)) {
    // The derivative must be computed from the activations before dropout.
    std::swap(outputs_[n - 1], pre_dropout_outputs_[n - 1]);
  }
  const UnitPanels<T> before = outputs(n - 1);
  find_nonzeros(
      nonzero_deltas_, read_only(outputs(n)), {layers_[n - 1].vectors, layers_[n].out, rows});
  for_each_slice(rows, [&](std::size_t first, std::size_t count) {
    table_.unit_backward(
        function_,
        from_row(before, first),
        scratch_.data() + first * before.row,
        from_row(read_only(outputs(n)), first),
        transposed_weights_[n].data(),
        {layers_[n - 1].vectors, layers_[n].out, count, nonzero_deltas_.row_masks(first)});
    if (!dropout.is_disabled()) {
      apply_dropout(dropout, n - 1, first, count);
    }
  });
}

template <class T>
void BatchKernel<T>::reserve_pre_dropout_outputs() {
  for (std::size_t n = 0; n < pre_dropout_outputs_.size(); ++n) {
    if (pre_dropout_outputs_[n].size() != outputs_[n].size()) {
      pre_dropout_outputs_[n] = AlignedArray<T>(outputs_[n].size());
    }
  }
}

/// Saves the rows [first, first + rows) of layer n's activations before dropout changes them.
template <class T>
void BatchKernel<T>::save_pre_dropout_outputs(std::size_t n, std::size_t first, std::size_t rows) {
  const UnitPanels<T> from = from_row(outputs(n), first);
  const UnitPanels<T> to = from_row(panels(pre_dropout_outputs_[n], layers_[n].out), first);
  for (std::size_t unit = 0; unit < layers_[n].out; unit += kPanelUnits<T>) {
    std::copy_n(panel_of(from, unit), rows * from.row, panel_of(to, unit));
  }
}

/// Applies `dropout` to rows [first, first + rows) of the outputs of layer n, or of its deltas.
template <class T>
void BatchKernel<T>::apply_dropout(const Dropout& dropout,
                                   std::size_t n,
                                   std::size_t first,
                                   std::size_t rows) {
  const UnitPanels<T> values = outputs(n);
  const std::size_t out = layers_[n].out;
  for (std::size_t unit = 0; unit < out; unit += kPanelUnits<T>) {
    const std::size_t units = std::min(kPanelUnits<T>, out - unit);
    for (std::size_t row = first; row < first + rows; ++row) {
      dropout.apply(std::span(panel_of(values, unit) + row * values.row, units), unit, n, row);
    }
  }
}

template <class T>
void BatchKernel<T>::classify(const SampleRows<T>& samples,
                              const T* parameters,
                              std::span<std::int32_t> classes) {
  GRADMILL_CHECK(samples.features() == topology_.features());
  GRADMILL_CHECK(classes.size() == samples.rows());
  std::vector<std::int32_t> largest(kMaxRowsPerPass);
  for (std::size_t first = 0; first < samples.rows(); first += kMaxRowsPerPass) {
    const std::size_t count = std::min(kMaxRowsPerPass, samples.rows() - first);
    reserve(count);
    for_each_slice(count, [&](std::size_t start, std::size_t rows) {
      // Row-major, which is as good as panels for a product.
      const UnitPanels<const T> features = {
          samples.row(first + start), samples.stride(), kPanelUnits<T>};
      forward(features, parameters, start, rows);
    });
    table_.unit_largest_classes(largest.data(),
                                read_only(outputs(layers_.size() - 1)),
                                scratch_.data(),
                                topology_.classes(),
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
  reserve(rows);
  const std::size_t stride = topology_.features();
  for_each_slice(rows, [&](std::size_t first, std::size_t count) {
    forward({features + first * stride, stride, kPanelUnits<T>}, parameters, first, count);
  });
  const FlushSubnormals flush;
  table_.unit_most_probable(classes,
                            probabilities,
                            read_only(outputs(layers_.size() - 1)),
                            scratch_.data(),
                            topology_.classes(),
                            rows);
}

template <class T>
void BatchKernel<T>::raw_outputs(
    const T* features, std::size_t stride, std::size_t rows, const T* parameters, T* result) {
  GRADMILL_CHECK(rows <= kMaxRowsPerPass);
  reserve(rows);
  for_each_slice(rows, [&](std::size_t first, std::size_t count) {
    forward({features + first * stride, stride, kPanelUnits<T>}, parameters, first, count);
  });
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
  sums_by_parts_ = compact_->writes_differences();
  compact_outputs(samples.compact_values(), rows, parameters, result);
}

template <class T>
void BatchKernel<T>::freeze(T* parameters) {
  if (compact_->writes_differences()) {
    std::copy_n(prefix_sums(parameters), layers_[0].bias, parameters);
  }
}

template <class T>
void BatchKernel<T>::frozen_outputs(const float* values,
                                    std::span<const std::uint32_t> rows,
                                    const T* parameters,
                                    T* result) {
  sums_by_parts_ = false;
  compact_outputs(values, rows, parameters, result);
}

template <class T>
void BatchKernel<T>::compact_outputs(const float* values,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters,
                                     T* result) {
  GRADMILL_CHECK(!rows.empty() && rows.size() <= kMaxRowsPerPass);
  reserve(rows.size());
  skips_zeros_ = true;
  compact_->gather(values, rows, parameters + size_, panels(features_, topology_.features()));
  training_forward(parameters, rows.size(), {});
  copy_outputs(rows.size(), result);
}

template <class T>
void BatchKernel<T>::copy_outputs(std::size_t rows, T* result) {
  const UnitPanels<T> from = outputs(layers_.size() - 1);
  const std::size_t out = topology_.outputs();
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
