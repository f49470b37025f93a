// Describes one network of a model whose networks may differ.
#pragma once

#include <cstdint>

#include "ml/input_layout.h"
#include "ml/link.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// A member's flat parameters are its layers, its periodic embeddings, its embeddings [rows, units
/// of the first layer], and its tables of target statistics, in this order.
struct MemberSpec {
  Topology topology{};  ///< Its features are the dense inputs.
  InputLayout inputs{};
  OutputTransform output{};

  [[nodiscard]] std::uint32_t row_width() const {
    return inputs.empty() ? topology.features() : inputs.row_width();
  }
  /// Returns the number of parameters that every step updates: the layers and periodic embeddings.
  [[nodiscard]] std::uint64_t dense_size() const {
    return parameter_count(topology) + inputs.periodic_size();
  }
  [[nodiscard]] std::uint64_t embedding_size() const {
    return inputs.empty() ? 0 : std::uint64_t{inputs.embedding_rows()} * topology.units[1];
  }
  [[nodiscard]] std::uint64_t parameter_size() const {
    return dense_size() + embedding_size() + inputs.statistics_size();
  }

  friend bool operator==(const MemberSpec&, const MemberSpec&) = default;
};

}  // namespace gradmill::ml
