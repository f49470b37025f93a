#include "ml/training/input_scales.h"

#include <algorithm>

namespace gradmill::ml {

template <class T>
InputScales<T>::InputScales(const TrainingConfig& rule,
                            std::span<const float> relevance,
                            const Kernels& set)
    : table_(set.table<T>()),
      is_enabled_(rule.optimizer == Optimizer::kAdam &&
                  (rule.input_scale_rate > 0 || rule.input_l1 > 0 || !relevance.empty())),
      scale_rate_(rule.input_scale_rate),
      weight_rate_(rule.learning_rate),
      l1_(static_cast<T>(rule.input_l1)),
      inputs_(rule.topology.features()),
      units_(rounded_up(rule.topology.units[1], kLanes<T>)),
      stride_(rounded_up(inputs_, kLanes<T>)),
      relevance_(relevance.begin(), relevance.end()),
      state_(kStateRows * stride_),
      products_(rounded_up(units_, kPanelUnits<T>) / kPanelUnits<T> * stride_) {
  relevance_.resize(inputs_, 1);
  std::fill_n(row(kScales), inputs_, T(1));
  std::fill_n(row(kRatios), inputs_, T(1));
  std::copy_n(relevance_.data(), inputs_, row(kGains));
}

template <class T>
void InputScales<T>::update_chunk(T* parameters, const Chunk& chunk, BatchOptimizer<T>& optimizer) {
  const std::size_t panel_size = kPanelUnits<T> * inputs_;
  const std::size_t panel = chunk.offset / panel_size;
  const std::size_t width = std::min(kPanelUnits<T>, units_ - panel * kPanelUnits<T>);
  const std::size_t first = chunk.offset % panel_size / width;
  table_.scaled_adam_step(parameters + chunk.offset,
                          optimizer.state().first.data() + chunk.offset,
                          optimizer.state().second.data() + chunk.offset,
                          chunk.negative_gradient,
                          {.inputs = chunk.size / width,
                           .units = width,
                           .gains = row(kGains) + first,
                           .ratios = row(kRatios) + first,
                           .l1 = l1_,
                           .products = products_.data() + panel * stride_ + first},
                          optimizer.adam_coefficients(inputs_));
}

template <class T>
void InputScales<T>::end_step(double factor, const BatchOptimizer<T>& optimizer) {
  constexpr double kDecay = 0.15;
  constexpr T kScaleMin = T(0.01);
  if (!is_enabled_ || scale_rate_ == 0) {
    return;
  }
  T* const scales = row(kScales);
  T* const ratios = row(kRatios);
  T* const gains = row(kGains);
  T* const negative_gradient = products_.data();
  for (std::size_t panel = stride_; panel < products_.size(); panel += stride_) {
    for (std::size_t k = 0; k < inputs_; ++k) {
      negative_gradient[k] += negative_gradient[panel + k];
    }
  }
  for (std::size_t k = 0; k < inputs_; ++k) {
    negative_gradient[k] /= scales[k];
    ratios[k] = scales[k];
  }
  AdamStep<T> step = optimizer.adam_coefficients(0);
  step.scale = 1;
  step.keep = static_cast<T>(1 - kDecay * scale_rate_ * factor);
  step.rate = static_cast<T>(step.rate / weight_rate_ * scale_rate_);
  table_.adam_step(
      scales, row(kFirstMoments), row(kSecondMoments), negative_gradient, stride_, step);
  for (std::size_t k = 0; k < inputs_; ++k) {
    const T scale = std::max(scales[k], kScaleMin);
    scales[k] = scale;
    ratios[k] = scale / ratios[k];
    gains[k] = scale * relevance_[k];
  }
}

template class InputScales<float>;
template class InputScales<double>;

}  // namespace gradmill::ml
