#include "ml/network/packed_network.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "ml/gradient/batch_kernel.h"
#include "ml/network/array_source.h"
#include "ml/threads/parallel.h"

namespace gradmill::ml {
namespace {

template <class T>
std::size_t packed_size(const NetworkSpec& spec) {
  std::size_t size = 0;
  for (const LayerView& layer : layer_views({spec.units})) {
    size += (layer.in + 1) * rounded_up(layer.out, kLanes<T>);
  }
  return size;
}

/// Calls f(values, count, padded_count) for the contiguous runs of `tensors` in packed order.
template <class T, class F>
void for_each_packed_run(const std::vector<std::span<T>>& tensors, const F& f) {
  for (std::size_t n = 0; n < tensors.size(); n += 2) {
    const std::span<T> weights = tensors[n];
    const std::size_t out = tensors[n + 1].size();
    for (std::size_t unit = 0; unit < out; unit += kPanelUnits<T>) {
      const std::size_t count = std::min(kPanelUnits<T>, out - unit);
      for (std::size_t first = unit; first < weights.size(); first += out) {
        f(&weights[first], count, rounded_up(count, kLanes<T>));
      }
    }
    f(tensors[n + 1].data(), out, rounded_up(out, kLanes<T>));
  }
}

template <class T>
std::vector<std::span<T>> split_tensors(const NetworkSpec& spec, std::span<T> parameters) {
  std::vector<std::span<T>> tensors;
  for (const LayerView& layer : layer_views({spec.units})) {
    tensors.push_back(parameters.subspan(layer.weight, layer.bias - layer.weight));
    tensors.push_back(parameters.subspan(layer.bias, layer.out));
  }
  return tensors;
}

template <class T>
void unpack_network(const NetworkSpec& spec, const T* block, std::span<T> parameters) {
  for_each_packed_run(split_tensors(spec, parameters),
                      [&](T* values, std::size_t count, std::size_t padded) {
                        std::copy_n(block, count, values);
                        block += padded;
                      });
}

}  // namespace

KernelActivation kernel_activation(HiddenActivation activation) {
  switch (activation) {
    case HiddenActivation::kRelu:
      return KernelActivation::kRelu;
    case HiddenActivation::kTanh:
      return KernelActivation::kTanh;
    case HiddenActivation::kLogistic:
      return KernelActivation::kSigmoid;
    case HiddenActivation::kIdentity:
      break;
  }
  return KernelActivation::kIdentity;
}

template <class T>
PackedNetwork<T>::PackedNetwork(NetworkSpec spec, const std::vector<std::span<const T>>& tensors)
    : spec_(std::move(spec)), block_(AlignedArray<T>::uninitialized(packed_size<T>(spec_))) {
  pack(tensors);
}

template <class T>
PackedNetwork<T>::PackedNetwork(NetworkSpec spec, std::span<const T> parameters)
    : spec_(std::move(spec)), block_(packed_size<T>(spec_)) {
  if (!parameters.empty()) {
    pack(split_tensors(spec_, parameters));
  }
}

template <class T>
void PackedNetwork<T>::pack(const std::vector<std::span<const T>>& tensors) {
  T* to = block_.data();
  for_each_packed_run(tensors, [&](const T* values, std::size_t count, std::size_t padded) {
    to = std::fill_n(std::copy_n(values, count, to), padded - count, T(0));
  });
}

template <class T>
std::vector<T> PackedNetwork<T>::parameters() const {
  std::vector<T> flat(parameter_count({spec_.units}));
  unpack_network<T>(spec_, block_.data(), flat);
  return flat;
}

template <class T>
void PackedNetwork<T>::predict(const FeatureMatrix<T>& features,
                               std::span<T> outputs,
                               int threads,
                               const std::stop_token& stop) const {
  // A few long ranges per thread balance the load, and keep threads off each other's memory pages.
  const std::size_t ranges = threads == 1 ? 1 : 8 * static_cast<std::size_t>(threads);
  coarse_parallel_for(ranges, threads, [&](std::size_t range, int) {
    const FlushSubnormals flush;
    BatchKernel<T> kernel({spec_.units}, kernel_activation(spec_.hidden), 1);
    ArraySource<T> source(spec_, {.features = features});
    std::array<std::uint32_t, kNetworkPredictionRows> indices{};
    const std::size_t end = features.rows * (range + 1) / ranges;
    std::size_t first = features.rows * range / ranges;
    for (; first < end && !stop.stop_requested(); first += indices.size()) {
      const std::span rows(indices.data(), std::min(indices.size(), end - first));
      std::iota(rows.begin(), rows.end(), static_cast<std::uint32_t>(first));
      source.write_outputs(kernel.logits(source, rows, block_.data()),
                           rows.size(),
                           &outputs[first * spec_.units.back()]);
    }
  });
}

template <class T>
double PackedNetwork<T>::loss_gradient(const NetworkData<T>& samples,
                                       double alpha,
                                       std::span<T> gradient,
                                       int threads,
                                       const std::stop_token& stop) const {
  BatchKernel<T> kernel({spec_.units}, kernel_activation(spec_.hidden), threads);
  kernel.set_stop_token(stop);
  ArraySource<T> source(spec_, samples);
  std::vector<std::uint32_t> rows(samples.features.rows);
  std::iota(rows.begin(), rows.end(), 0U);
  const double weight = source.total_weight(rows);

  AlignedArray<T> packed(block_.size());
  std::vector<double> penalties(kernel.chunk_count());
  const auto finish_chunk = [&](const typename BatchKernel<T>::Chunk& chunk) {
    const double strength = chunk.is_weight ? alpha : 0;
    double squares = 0;
    for (std::size_t k = chunk.offset; k < chunk.offset + chunk.size; ++k) {
      const double parameter = block_.data()[k];
      squares += parameter * parameter;
      packed.data()[k] = static_cast<T>((strength * parameter - packed.data()[k]) / weight);
    }
    penalties[chunk.index] = strength / 2 * squares;
  };
  double loss = 0;
  with_team(threads, [&] {
    const FlushSubnormals flush;
    loss = kernel.batch(source, rows, block_.data(), packed.data(), finish_chunk);
  });
  unpack_network(spec_, packed.data(), gradient);
  return std::accumulate(penalties.begin(), penalties.end(), loss) / weight;
}

template class PackedNetwork<float>;
template class PackedNetwork<double>;

}  // namespace gradmill::ml
