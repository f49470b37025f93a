// Learned embeddings of numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/input_layout.h"
#include "ml/kernel/kernels.h"

namespace gradmill::ml {

/// The periodic embeddings of Gorishniy et al. 2022, in the variant of Holzmueller et al. 2024.
/// Output j of the number x is the sum over k of weight[j][k] * cos(2 pi (frequency[k] * x +
/// phase[k])).
///
/// The parameters are the frequencies and the phases, each [numbers, kFrequencies], and then the
/// weights, [numbers, InputLayout::periodic_width, kFrequencies]. They must be aligned to 64 bytes.
/// Immutable.
template <class T>
class PeriodicEmbedding {
 public:
  PeriodicEmbedding(const InputLayout& layout, const Kernels& set)
      : table_(set.table<T>()), width_(layout.periodic_width) {
    const std::vector<FieldOffsets> offsets = layout.offsets();
    for (std::size_t n = 0; n < layout.fields.size(); ++n) {
      if (layout.fields[n].encoding == InputEncoding::kPeriodic) {
        sources_.push_back(static_cast<std::uint32_t>(offsets[n].input));
      }
    }
  }

  /// Returns the number of outputs, which are the first of the dense inputs.
  [[nodiscard]] std::size_t outputs() const { return sources_.size() * width_; }

  /// Reads the clipped numbers from `inputs`, and writes the outputs there. Their columns must be
  /// zero.
  void forward(const T* parameters, const UnitPanels<T>& inputs, std::size_t rows) const {
    table_.periodic_forward(inputs, rows, layer(parameters));
  }
  /// Adds to the negative gradient of the parameters, given that of the outputs, `deltas`, which is
  /// row-major.
  void backward(const T* parameters,
                const UnitPanels<const T>& inputs,
                const UnitPanels<T>& deltas,
                std::size_t rows,
                T* negative_gradient) const {
    table_.periodic_gradient(
        negative_gradient, inputs, deltas.at, deltas.row, rows, layer(parameters));
  }

 private:
  [[nodiscard]] PeriodicLayer<T> layer(const T* parameters) const {
    return {parameters, sources_.data(), sources_.size(), width_};
  }

  const KernelTable<T>& table_;
  std::size_t width_;
  std::vector<std::uint32_t> sources_;
};

}  // namespace gradmill::ml
