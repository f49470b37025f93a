#include "ml/gradient/backward_pass.h"

#include "ml/inputs/compact_inputs.h"

namespace gradmill::ml {

/// Allocates the backpropagation buffers on first use, so that inference does not pay for them.
template <class T>
void BackwardPass<T>::reserve(std::size_t learned_inputs) {
  if (!transposed_weights_.empty()) {
    return;
  }
  for (std::size_t n = 0; n < layout_.layer_count(); ++n) {
    // Include the spare rows that transpose_panels() writes past the end.
    const std::size_t inputs = padded_units<T>(n > 0 ? layout_.layer(n).in : learned_inputs);
    transposed_weights_.emplace_back(inputs * layout_.layer(n).out + kLanes<T> * kPanelUnits<T>);
  }
  chunks_ =
      AlignedArray<T>(layout_.max_chunk_size() * static_cast<std::size_t>(forward_.max_threads()));
}

template <class T>
void BackwardPass<T>::run(const T* parameters,
                          std::size_t rows,
                          const Dropout& dropout,
                          CompactInputs<T>* compact,
                          const Destination& to) {
  const std::size_t learned_inputs = compact == nullptr ? 0 : compact->learned_inputs();
  reserve(learned_inputs);
  for (std::size_t n = layout_.layer_count(); n-- > 0;) {
    const PanelLayer& layer = layout_.layer(n);
    const std::size_t vectors = padded_units<T>(n > 0 ? layer.in : learned_inputs) / kLanes<T>;
    // Copy the weights now: the optimiser updates them before the deltas are propagated.
    table_.transpose_panels(
        transposed_weights_[n].data(), parameters + layer.weight, layer.out, layer.in, vectors);
    if (n == 0 && compact != nullptr) {
      compact->backpropagate(forward_.outputs(0));
    }
    gradient(n, rows, to);
    if (n > 0) {
      propagate_deltas(n, rows, dropout);
    } else if (learned_inputs > 0) {
      compact->backpropagate_inputs(
          parameters + layout_.size(), forward_.inputs(0), input_deltas(vectors, rows));
    }
  }
}

template <class T>
void BackwardPass<T>::gradient(std::size_t n, std::size_t rows, const Destination& to) {
  const PanelLayer& layer = layout_.layer(n);
  const UnitPanels<const T> delta = read_only(forward_.outputs(n));
  forward_.nonzero_inputs(n).transpose();
  parallel_for(layout_.work(n).size(), forward_.threads_for(rows), [&](std::size_t k, int worker) {
    const Work& work = layout_.work(n)[k];
    T* const target =
        to.negative_gradient != nullptr
            ? to.negative_gradient + work.chunk.offset
            : chunks_.data() + static_cast<std::size_t>(worker) * layout_.max_chunk_size();
    if (work.chunk.is_weight) {
      weight_gradient(n, work, target, rows, to.accumulate);
      // Each input is a suffix sum of the differences. Convert once, after the batch's last pass.
      if (n == 0 && forward_.sparsity().sums_by_parts && to.step != nullptr) {
        T* const last = target + (work.inputs - 1) * work.width;
        table_.prefix_sums(
            last, last, -static_cast<std::ptrdiff_t>(work.width), work.width, work.inputs);
      }
    } else {
      table_.unit_bias_gradient(target, delta, layer.vectors, rows, to.accumulate);
    }
    if (to.step != nullptr) {
      Chunk chunk = work.chunk;
      chunk.negative_gradient = target;
      (*to.step)(chunk);
    }
  });
}

template <class T>
void BackwardPass<T>::weight_gradient(
    std::size_t n, const Work& work, T* target, std::size_t rows, bool accumulate) {
  table_.unit_gradient(target,
                       work.width,
                       panel_of(forward_.outputs(n), work.unit),
                       forward_.outputs(n).row,
                       panel_of(forward_.inputs(n), work.first_in),
                       forward_.inputs(n).row,
                       work.inputs,
                       rows,
                       accumulate,
                       forward_.nonzero_inputs(n).column_masks(work.first_in / kPanelUnits<T>));
}

/// Turns the outputs of layer n - 1 into its deltas.
template <class T>
void BackwardPass<T>::propagate_deltas(std::size_t n, std::size_t rows, const Dropout& dropout) {
  forward_.undo_dropout(dropout, n - 1);
  // A dropped unit is -0, where ReLU's derivative is 0 anyway, so only the scale is left to apply.
  const bool needs_mask = forward_.needs_pre_dropout_outputs(dropout);
  const UnitPanels<T> before = forward_.outputs(n - 1);
  forward_.find_nonzeros(nonzero_deltas_,
                         read_only(forward_.outputs(n)),
                         {layout_.layer(n - 1).vectors, layout_.layer(n).out, rows});
  for_each_slice(rows, forward_.threads_for(rows), [&](std::size_t first, std::size_t count) {
    table_.unit_backward(forward_.function_of(n - 1),
                         from_row(before, first),
                         forward_.scratch() + first * before.row,
                         from_row(read_only(forward_.outputs(n)), first),
                         transposed_weights_[n].data(),
                         {layout_.layer(n - 1).vectors,
                          layout_.layer(n).out,
                          count,
                          nonzero_deltas_.row_masks(first)},
                         needs_mask ? T(1) : static_cast<T>(dropout.scale()));
    if (needs_mask) {
      forward_.apply_dropout(dropout, n - 1, first, count);
    }
  });
}

/// Returns the negative gradient of the first `vectors` SIMD vectors of the features, row-major.
template <class T>
UnitPanels<T> BackwardPass<T>::input_deltas(std::size_t vectors, std::size_t rows) {
  if (input_deltas_.size() < rows * vectors * kLanes<T>) {
    input_deltas_ = AlignedArray<T>(rows * vectors * kLanes<T>);
  }
  const UnitPanels<T> result = {input_deltas_.data(), vectors * kLanes<T>, kPanelUnits<T>};
  const UnitPanels<const T> deltas = read_only(forward_.outputs(0));
  const std::size_t units = layout_.layer(0).out;
  forward_.find_nonzeros(nonzero_deltas_, deltas, {vectors, units, rows});
  for_each_slice(rows, forward_.threads_for(rows), [&](std::size_t first, std::size_t count) {
    table_.unit_forward(KernelActivation::kIdentity,
                        from_row(result, first),
                        from_row(deltas, first),
                        transposed_weights_[0].data(),
                        nullptr,
                        {vectors, units, count, nonzero_deltas_.row_masks(first)});
  });
  return result;
}

template class BackwardPass<float>;
template class BackwardPass<double>;

}  // namespace gradmill::ml
