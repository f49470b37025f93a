#include "ml/gradient/forward_pass.h"

#include "ml/inputs/compact_inputs.h"

namespace gradmill::ml {

template <class T>
ForwardPass<T>::ForwardPass(const PanelLayout<T>& layout,
                            const KernelTable<T>& table,
                            KernelActivation function,
                            int threads)
    : layout_(layout),
      table_(table),
      function_(function),
      threads_(std::max(1, threads)),
      outputs_(layout.layer_count()),
      pre_dropout_outputs_(layout.layer_count() - 1),
      nonzero_inputs_(layout.layer_count()) {}

template <class T>
void ForwardPass<T>::reserve(std::size_t rows) {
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
  features_ = AlignedArray<T>(buffer_size(layout_.topology().features()));
  for (std::size_t n = 0; n < layout_.layer_count(); ++n) {
    outputs_[n] = AlignedArray<T>(buffer_size(layout_.layer(n).out));
  }
  const std::size_t softmax_scratch =
      kSoftmaxColumns<T> * padded_units<T>(layout_.topology().classes());
  scratch_ = AlignedArray<T>(std::max(rows * kPanelUnits<T>, softmax_scratch));
}

template <class T>
void ForwardPass<T>::run_dense(const T* values,
                               std::size_t stride,
                               const T* parameters,
                               std::size_t rows) {
  reserve(rows);
  for_each_slice(rows, threads_for(rows), [&](std::size_t first, std::size_t count) {
    // Row-major, which is as good as panels for a product.
    UnitPanels<const T> source = {values + first * stride, stride, kPanelUnits<T>};
    for (std::size_t n = 0; n < layout_.layer_count(); ++n) {
      const PanelLayer& layer = layout_.layer(n);
      const UnitPanels<T> target = from_row(outputs(n), first);
      table_.unit_forward(function_of(n),
                          target,
                          source,
                          parameters + layer.weight,
                          parameters + layer.bias,
                          {layer.vectors, layer.in, count});
      source = read_only(target);
    }
  });
}

template <class T>
void ForwardPass<T>::run(const T* parameters,
                         std::size_t rows,
                         const Dropout& dropout,
                         Sparsity sparsity,
                         CompactInputs<T>* compact) {
  sparsity_ = sparsity;
  if (needs_pre_dropout_outputs(dropout)) {
    reserve_pre_dropout_outputs();
  }
  for (std::size_t n = 0; n < layout_.layer_count(); ++n) {
    const PanelLayer& layer = layout_.layer(n);
    const T* const weights =
        n == 0 && sparsity_.sums_by_parts ? prefix_sums(parameters) : parameters + layer.weight;
    const bool has_embeddings = n == 0 && compact != nullptr && compact->has_embeddings();
    find_nonzeros(nonzero_inputs_[n], inputs(n), {layer.vectors, layer.in, rows});
    for_each_slice(rows, threads_for(rows), [&](std::size_t first, std::size_t count) {
      table_.unit_forward(has_embeddings ? KernelActivation::kIdentity : function_of(n),
                          from_row(outputs(n), first),
                          from_row(inputs(n), first),
                          weights,
                          parameters + layer.bias,
                          {layer.vectors, layer.in, count, nonzero_inputs_[n].row_masks(first)});
      if (has_embeddings) {
        compact->add_embeddings(
            function_of(n), parameters + layout_.size(), from_row(outputs(n), first), first, count);
      }
      if (!dropout.is_disabled() && n + 1 < layout_.layer_count()) {
        if (needs_pre_dropout_outputs(dropout)) {
          save_pre_dropout_outputs(n, first, count);
        }
        apply_dropout(dropout, n, first, count);
      }
    });
  }
}

template <class T>
void ForwardPass<T>::find_nonzeros(Nonzeros& nonzeros,
                                   const UnitPanels<const T>& matrix,
                                   const LayerSize& size) {
  if (sparsity_.skips_zeros) {
    nonzeros.find(table_, matrix, size);
  } else {
    nonzeros.mark_dense();
  }
}

template <class T>
const T* ForwardPass<T>::prefix_sums(const T* parameters) {
  if (prefix_sums_.size() == 0) {
    prefix_sums_ = AlignedArray<T>(layout_.layer(0).bias);
  }
  const FlushSubnormals flush;
  for (const Work& work : layout_.work(0)) {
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
void ForwardPass<T>::reserve_pre_dropout_outputs() {
  for (std::size_t n = 0; n < pre_dropout_outputs_.size(); ++n) {
    if (pre_dropout_outputs_[n].size() != outputs_[n].size()) {
      pre_dropout_outputs_[n] = AlignedArray<T>(outputs_[n].size());
    }
  }
}

/// Saves the rows [first, first + rows) of layer n's activations before dropout changes them.
template <class T>
void ForwardPass<T>::save_pre_dropout_outputs(std::size_t n, std::size_t first, std::size_t rows) {
  const UnitPanels<T> from = from_row(outputs(n), first);
  const UnitPanels<T> to = from_row(panels(pre_dropout_outputs_[n], layout_.layer(n).out), first);
  for (std::size_t unit = 0; unit < layout_.layer(n).out; unit += kPanelUnits<T>) {
    std::copy_n(panel_of(from, unit), rows * from.row, panel_of(to, unit));
  }
}

template <class T>
void ForwardPass<T>::apply_dropout(const Dropout& dropout,
                                   std::size_t n,
                                   std::size_t first,
                                   std::size_t rows) {
  dropout.after(first).apply(from_row(outputs(n), first), layout_.layer(n).out, rows, n);
}

template class ForwardPass<float>;
template class ForwardPass<double>;

}  // namespace gradmill::ml
