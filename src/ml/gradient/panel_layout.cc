#include "ml/gradient/panel_layout.h"

#include <algorithm>

#include "ml/gradient/panel_views.h"

namespace gradmill::ml {
namespace {

// Inputs per gradient chunk. A chunk is small enough to stay in the cache until the optimiser reads
// it.
template <class T>
constexpr std::size_t kChunkInputs = kPanelUnits<T>;

}  // namespace

template <class T>
PanelLayout<T>::PanelLayout(const Topology& topology) : topology_(topology) {
  for (const LayerView& view : layer_views(topology)) {
    const std::size_t vectors = rounded_up(view.out, kLanes<T>) / kLanes<T>;
    const std::size_t padded = vectors * kLanes<T>;
    const std::size_t weights = padded * view.in;
    layers_.push_back({view.in, view.out, vectors, size_, size_ + weights});
    size_ += weights + padded;
    plan_work(layers_.size() - 1);
  }
}

template <class T>
void PanelLayout<T>::plan_work(std::size_t n) {
  const PanelLayer& layer = layers_[n];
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
void PanelLayout<T>::import_parameters(std::span<const T> flat, T* block) const {
  std::fill_n(block, size_, T(0));
  const std::vector<LayerView> views = layer_views(topology_);
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const PanelLayer& layer = layers_[n];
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
void PanelLayout<T>::export_parameters(const T* block, std::span<T> flat) const {
  const std::vector<LayerView> views = layer_views(topology_);
  for (std::size_t n = 0; n < layers_.size(); ++n) {
    const PanelLayer& layer = layers_[n];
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

template class PanelLayout<float>;
template class PanelLayout<double>;

}  // namespace gradmill::ml
