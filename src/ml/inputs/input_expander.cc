#include "ml/inputs/input_expander.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "ml/inputs/sample_rows.h"

namespace gradmill::ml {

template <class T>
InputExpander<T>::InputExpander(const InputLayout& layout, const Kernels& set)
    : table_(set.table<T>()),
      row_width_(layout.row_width()),
      inputs_(layout.dense_inputs()),
      field_statistics_(layout.statistics),
      cross_inputs_(layout.cross_inputs),
      inverse_clip_(T(1) / layout.clip),
      stride_(row_stride<T>(inputs_ + kLanes<T>)),
      strip_(kLanes<T> * stride_) {
  const std::vector<FieldOffsets> offsets = layout.offsets();
  std::size_t all_bins = 0;
  for (std::size_t n = 0; n < layout.fields.size(); ++n) {
    const InputField& field = layout.fields[n];
    if (layout.inputs_of(field) == 0) {
      continue;
    }
    const auto is_plain_number = [](const InputField& any) {
      return any.encoding == InputEncoding::kNumber && any.edges.empty();
    };
    if (n > 0 && is_plain_number(field) && is_plain_number(layout.fields[n - 1])) {
      ++fields_.back().numbers;
      continue;
    }
    Field& added = fields_.emplace_back(Field{field, offsets[n]});
    if (field.encoding != InputEncoding::kNumber || field.edges.empty()) {
      continue;
    }
    const std::size_t bins = field.edges.size() - 1;
    added.edges = AlignedArray<T>(rounded_up(bins, kLanes<T>));
    added.slopes = AlignedArray<T>(added.edges.size());
    for (std::size_t k = 0; k < bins; ++k) {
      added.edges.data()[k] = field.edges[k];
      // Rounding up fills a bin exactly at its upper edge, which keeps the differences sparse.
      const T width = T{field.edges[k + 1]} - T{field.edges[k]};
      added.slopes.data()[k] = std::nextafter(1 / width, std::numeric_limits<T>::max());
    }
    all_bins += bins;
  }
  writes_differences_ = 2 * all_bins > inputs_ && layout.periodic_fields() == 0;
}

template <class T>
void InputExpander<T>::expand(const CompactRows& from,
                              const T* tables,
                              std::span<const std::uint32_t> rows,
                              UnitPanels<T> to) {
  while (!rows.empty()) {
    const std::size_t count = std::min(kLanes<T>, rows.size());
    std::fill_n(strip_.data(), count * stride_, T(0));
    // The order matters: the padding of a number's bins overwrites later inputs with zeros.
    for (const Field& field : fields_) {
      expand_field(field, from, tables, rows.first(count));
    }
    for (std::size_t k = 0; k < count && cross_inputs_ > 0; ++k) {
      std::copy_n(from.cross_inputs + rows[k] * from.cross_width,
                  cross_inputs_,
                  strip_.data() + k * stride_ + inputs_ - cross_inputs_);
    }
    table_.store_inputs(to, strip_.data(), stride_, inputs_, count, writes_differences_);
    to.at += count * to.row;
    rows = rows.subspan(count);
  }
}

template <class T>
void InputExpander<T>::expand_numbers(const Field& placed,
                                      const CompactRows& from,
                                      std::span<const std::uint32_t> rows) {
  const NumberEncoding<T> encoding = {
      inverse_clip_, placed.edges.data(), placed.slopes.data(), placed.edges.size()};
  const auto* const values = from.values + placed.at.value;
  T* const to = strip_.data() + placed.at.input;
  alignas(kLaneBytes) std::array<T, kLanes<T>> lanes{};
  // The lanes hold the rows of one number or the numbers of one row, whichever takes fewer steps.
  if (rows.size() * rounded_up(placed.numbers, kLanes<T>) >= placed.numbers * kLanes<T>) {
    for (std::size_t n = 0; n < placed.numbers; ++n) {
      for (std::size_t k = 0; k < rows.size(); ++k) {
        lanes[k] = values[rows[k] * row_width_ + n];
      }
      table_.expand_numbers(to + n, stride_, lanes.data(), rows.size(), encoding);
    }
    return;
  }
  for (std::size_t k = 0; k < rows.size(); ++k) {
    for (std::size_t n = 0; n < placed.numbers; n += kLanes<T>) {
      const std::size_t count = std::min(kLanes<T>, placed.numbers - n);
      std::copy_n(values + rows[k] * row_width_ + n, count, lanes.data());
      table_.expand_numbers(to + k * stride_ + n, 1, lanes.data(), count, encoding);
    }
  }
}

template <class T>
void InputExpander<T>::expand_field(const Field& placed,
                                    const CompactRows& from,
                                    const T* tables,
                                    std::span<const std::uint32_t> rows) {
  const InputField& field = placed.field;
  const auto values = [&](std::size_t k) {
    return from.values + rows[k] * row_width_ + placed.at.value;
  };
  T* const to = strip_.data() + placed.at.input;
  if (field.encoding == InputEncoding::kNumber || field.encoding == InputEncoding::kPeriodic) {
    expand_numbers(placed, from, rows);
  } else if (field.encoding == InputEncoding::kOneHot) {
    for (std::size_t k = 0; k < rows.size(); ++k) {
      if (const std::uint32_t id = field.id_of(*values(k)); id != 0) {
        to[k * stride_ + id - 1] = 1;
      }
    }
  } else if (field.has_statistics()) {
    for (std::size_t k = 0; k < rows.size(); ++k) {
      const std::size_t at = placed.at.table + field.id_of(*values(k)) * field_statistics_;
      std::copy_n(tables + at, field_statistics_, to + k * stride_);
    }
  } else {
    for (std::size_t k = 0; k < rows.size(); ++k) {
      std::copy_n(values(k), field.width, to + k * stride_);
    }
  }
}

template class InputExpander<float>;
template class InputExpander<double>;

}  // namespace gradmill::ml
