// Inference with trained networks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "ml/member_spec.h"
#include "ml/standardization.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// A trained network, or an ensemble of networks, as stored in a model file.
struct Network {
  Topology topology;  ///< Of the first member.
  Objective objective = Objective::kCrossEntropy;
  Activation activation = Activation::kRelu;
  Precision precision = Precision::kFloat;
  Standardization standardization{};
  /// The weights and biases of all ensemble members, concatenated, as little-endian values.
  std::string parameters;
  /// Whether predictions include every class probability or only the most probable class.
  bool returns_all_probabilities = false;
  /// Describes each member. If empty, the members are equally weighted MLPs with `topology`.
  std::vector<MemberSpec> specs{};

  /// Returns the number of values in an input row.
  [[nodiscard]] std::uint32_t row_width() const {
    return specs.empty() ? topology.features() : specs.front().row_width();
  }
};

/// A non-owning view of unstandardised features: row-major [rows, features], as bytes or floats.
struct RowsView {
  std::size_t rows = 0;
  std::size_t features = 0;
  std::variant<const std::uint8_t*, const float*> values;
};

/// A network converted to the kernels' memory layout. Immutable, so threads may share it.
class PreparedNetwork {
 public:
  /// Converts `network` to the memory layout used for inference. The sizes of its parameters and
  /// standardisation must match its topology.
  explicit PreparedNetwork(Network network);
  PreparedNetwork(const PreparedNetwork&) = delete;
  PreparedNetwork& operator=(const PreparedNetwork&) = delete;
  ~PreparedNetwork();

  [[nodiscard]] const Topology& topology() const;
  [[nodiscard]] std::uint32_t row_width() const;
  [[nodiscard]] Objective objective() const;
  /// Returns the approximate memory use of the loaded network in bytes.
  [[nodiscard]] std::size_t bytes() const;

 private:
  friend class Predictor;
  struct Layout;
  template <class T>
  struct LayoutOf;
  std::unique_ptr<const Layout> layout_;
};

/// Runs inference with the same arithmetic as training and validation. A row's prediction is
/// bit-identical however the rows are batched. Buffers are reused between calls. Not thread-safe:
/// use one Predictor per thread.
class Predictor {
 public:
  explicit Predictor(std::shared_ptr<const PreparedNetwork> network);
  Predictor(const Predictor&) = delete;
  Predictor& operator=(const Predictor&) = delete;
  ~Predictor();

  /// Writes the most probable class of each row and its probability; both arrays are [rows].
  ///
  /// Ties go to the lowest class index. On numeric overflow the probability is the canonical quiet
  /// NaN. `rows.features` must match the network. For ensembles and networks with
  /// specs, use predict_outputs() instead.
  void predict(const RowsView& rows, std::uint16_t* classes, float* probabilities);
  /// Writes class probabilities or predicted regression values to `outputs`, [rows, outputs].
  ///
  /// An ensemble's outputs are averaged over its members. On numeric overflow, all outputs of the
  /// affected row are NaN. `rows.features` must match the network.
  void predict_outputs(const RowsView& rows, double* outputs);

 private:
  friend class PreparedNetwork;
  class Backend;
  template <class T>
  class BlockBackend;
  template <class T>
  class BatchBackend;

  std::shared_ptr<const PreparedNetwork> network_;
  std::unique_ptr<Backend> backend_;
};

}  // namespace gradmill::ml
