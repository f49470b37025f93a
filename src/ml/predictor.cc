#include "ml/predictor.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "base/check.h"
#include "ml/gradient/block_kernel.h"
#include "ml/gradient/compact_kernel.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/numerics/aligned.h"
#include "ml/numerics/exact_math.h"
#include "ml/parameter_bytes.h"
#include "ml/samples.h"

namespace gradmill::ml {
namespace {

// With more features, the standardisation lookup table no longer fits in the cache.
constexpr std::size_t kMaxLookupFeatures = 1024;

TrainingConfig rule_of(const Network& network, const Topology& topology) {
  TrainingConfig rule;
  rule.topology = topology;
  rule.objective = network.objective;
  rule.activation = network.activation;
  return rule;
}

/// Copies a kernel's predictions to the output arrays. NaNs are canonicalised, because their sign
/// depends on the instruction set.
template <class T>
void write_predictions(const std::int32_t* best,
                       const T* probability,
                       std::size_t rows,
                       std::uint16_t* classes,
                       float* probabilities) {
  std::copy_n(best, rows, classes);
  for (std::size_t row = 0; row < rows; ++row) {
    const T value = probability[row];
    probabilities[row] =
        value > 0 ? static_cast<float>(value) : std::numeric_limits<float>::quiet_NaN();
  }
}

}  // namespace

/// The kernel of the members that have one topology and input layout. Exactly one pointer is set.
template <class T>
struct MemberKernel {
  MemberKernel(const Network& network, const MemberSpec& spec) {
    if (spec.inputs.empty()) {
      dense = make_gradient_kernel<T>(rule_of(network, spec.topology), 1);
    } else {
      compact = std::make_unique<CompactKernel<T>>(spec, network.activation);
    }
  }

  [[nodiscard]] AlignedArray<T> prepare(std::span<const T> flat) {
    if (compact != nullptr) {
      return compact->prepare(flat);
    }
    auto prepared = AlignedArray<T>::uninitialized(dense->size());
    dense->import_parameters(flat, prepared.data());
    return prepared;
  }

  std::unique_ptr<GradientKernel<T>> dense;
  std::unique_ptr<CompactKernel<T>> compact;
};

struct PreparedNetwork::Layout {
  explicit Layout(Network of) : network(std::move(of)), row_width(network.row_width()) {}
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;
  virtual ~Layout() = default;
  [[nodiscard]] virtual std::unique_ptr<Predictor::Backend> make_backend() const = 0;
  [[nodiscard]] virtual std::size_t bytes() const = 0;

  Network network;
  std::uint32_t row_width;
};

class Predictor::Backend {
 public:
  Backend() = default;
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;
  virtual ~Backend() = default;
  virtual void predict(const RowsView& rows, std::uint16_t* classes, float* probabilities) = 0;
  virtual void predict_outputs(const RowsView& rows, double* outputs) = 0;
};

/// A network's parameters in the kernels' layouts, with element type T.
template <class T>
struct PreparedNetwork::LayoutOf final : Layout {
  struct Member {
    AlignedArray<T> parameters;  ///< In its kernel's layout.
    std::size_t architecture = 0;
    OutputTransform output{};
    double weight = 1;
  };

  explicit LayoutOf(Network of) : Layout(std::move(of)) {
    const std::vector<T> flat = parameters_from<T>(std::exchange(network.parameters, {}));
    const std::size_t count = parameter_count(network.topology);
    is_small = network.specs.empty() && flat.size() == count &&
               uses_blocks(rule_of(network, network.topology));
    if (is_small) {
      parameters = AlignedArray<T>::uninitialized(flat.size());
      std::copy(flat.begin(), flat.end(), parameters.data());
    }
    add_members(network.specs.empty()
                    ? std::vector(flat.size() / count, MemberSpec{.topology = network.topology})
                    : network.specs,
                flat);
    if (has_dense_members && network.row_width() <= kMaxLookupFeatures) {
      byte_table = standardized_bytes<T>(network.standardization, network.row_width());
    }
  }
  void add_members(const std::vector<MemberSpec>& specs, std::span<const T> flat) {
    for (const MemberSpec& spec : specs) {
      const MemberSpec architecture = {.topology = spec.topology, .inputs = spec.inputs};
      const auto index = static_cast<std::size_t>(std::ranges::find(architectures, architecture) -
                                                  architectures.begin());
      if (index == architectures.size()) {
        architectures.push_back(architecture);
      }
      const std::size_t count = spec.parameter_size();
      GRADMILL_CHECK(count <= flat.size());
      members.push_back({MemberKernel<T>(network, spec).prepare(flat.first(count)),
                         index,
                         spec.output,
                         spec.weight});
      flat = flat.subspan(count);
      total_weight += spec.weight;
      has_dense_members = has_dense_members || spec.inputs.empty();
    }
    GRADMILL_CHECK(!members.empty() && flat.empty());
  }
  [[nodiscard]] std::unique_ptr<Predictor::Backend> make_backend() const override;
  [[nodiscard]] std::size_t bytes() const override {
    std::size_t elements = parameters.size() + byte_table.size();
    for (const Member& member : members) {
      elements += member.parameters.size();
    }
    return elements * sizeof(T);
  }
  /// Writes the standardised features of one row to `target`.
  void write(const RowsView& rows, std::size_t row, T* target) const {
    const std::size_t first = row * rows.features;
    if (const auto* const bytes = std::get_if<const std::uint8_t*>(&rows.values)) {
      write_standardized<T>(
          {*bytes + first, rows.features}, network.standardization, byte_table, target);
    } else {
      const float* const floats = std::get<const float*>(rows.values);
      write_standardized<T>({floats + first, rows.features}, network.standardization, target);
    }
  }

  bool is_small = false;
  AlignedArray<T> parameters;             ///< Flat parameters for BlockKernel; small networks only.
  std::vector<MemberSpec> architectures;  ///< The distinct pairs of topology and input layout.
  std::vector<Member> members;
  double total_weight = 0;
  bool has_dense_members = false;  ///< Whether a member reads standardised instead of compact rows.
  std::vector<T> byte_table;
};

/// Predicts with BlockKernel, which is faster for a single small classifier.
template <class T>
class Predictor::BlockBackend final : public Backend {
 public:
  explicit BlockBackend(const PreparedNetwork::LayoutOf<T>& layout)
      : layout_(layout),
        kernel_(layout.network.topology, layout.network.activation, 1),
        padded_((layout.network.topology.features() + kLanes<T> - 1) / kLanes<T> * kLanes<T>),
        features_(padded_ * kBlockRows),
        strip_(kLanes<T> * padded_) {
    kernel_.prepare({layout.parameters.data(), layout.parameters.size()});
  }

  void predict(const RowsView& rows, std::uint16_t* classes, float* probabilities) override {
    for (std::size_t first = 0; first < rows.rows; first += kBlockRows) {
      const std::size_t count = std::min(kBlockRows, rows.rows - first);
      load_rows(rows, first, count);
      kernel_.predict(features_.data(), count, best_.data(), probability_.data());
      write_predictions(
          best_.data(), probability_.data(), count, classes + first, probabilities + first);
    }
  }

  void predict_outputs(const RowsView& rows, double* outputs) override {
    if (batch_backend_ == nullptr) {
      batch_backend_ = std::make_unique<BatchBackend<T>>(layout_);
    }
    batch_backend_->predict_outputs(rows, outputs);
  }

 private:
  void load_rows(const RowsView& rows, std::size_t first, std::size_t count) {
    const auto* const bytes = std::get_if<const std::uint8_t*>(&rows.values);
    if (bytes != nullptr && layout_.network.standardization.empty()) {
      for (std::size_t k = 0; k < count; k += kByteTileRows) {
        kernels().table<T>().transpose_from_bytes(features_.data() + k,
                                                  kBlockRows,
                                                  *bytes + (first + k) * rows.features,
                                                  std::min(kByteTileRows, count - k),
                                                  rows.features);
      }
      return;
    }
    for (std::size_t k = 0; k < count; k += kLanes<T>) {
      for (std::size_t row = k; row < std::min(k + kLanes<T>, count); ++row) {
        layout_.write(rows, first + row, strip_.data() + (row - k) * padded_);
      }
      kernels().table<T>().transpose(
          features_.data() + k, kBlockRows, strip_.data(), padded_, kLanes<T>, padded_);
    }
  }

  const PreparedNetwork::LayoutOf<T>& layout_;
  BlockKernel<T> kernel_;
  std::unique_ptr<Backend> batch_backend_;  // BlockKernel returns only the top class
  std::size_t padded_;
  AlignedArray<T> features_;  // [features][kBlockRows]
  AlignedArray<T> strip_;     // [kLanes][padded_], before transposition
  std::array<std::int32_t, kBlockRows> best_{};
  alignas(kLaneBytes) std::array<T, kBlockRows> probability_{};
};

/// Predicts with the mini-batch kernels, which support every kind of model.
template <class T>
class Predictor::BatchBackend final : public Backend {
 public:
  explicit BatchBackend(const PreparedNetwork::LayoutOf<T>& layout) : layout_(layout) {
    for (const MemberSpec& architecture : layout.architectures) {
      kernels_.emplace_back(layout.network, architecture);
    }
  }

  void predict(const RowsView& rows, std::uint16_t* classes, float* probabilities) override {
    for (std::size_t first = 0; first < rows.rows; first += GradientKernel<T>::kMaxRowsPerPass) {
      const std::size_t count = load_rows(rows, first);
      kernels_.front().dense->predict(features_.data(),
                                      count,
                                      layout_.members.front().parameters.data(),
                                      best_.data(),
                                      probability_.data());
      write_predictions(
          best_.data(), probability_.data(), count, classes + first, probabilities + first);
    }
  }

  void predict_outputs(const RowsView& rows, double* outputs) override {
    const std::size_t width = layout_.network.topology.outputs();
    std::fill_n(outputs, rows.rows * width, 0.0);
    for (std::size_t first = 0; first < rows.rows; first += GradientKernel<T>::kMaxRowsPerPass) {
      const std::size_t count = load_rows(rows, first);
      raw_outputs_.resize(count * width);
      for (const Member& member : layout_.members) {
        const T* const parameters = member.parameters.data();
        if (const MemberKernel<T>& kernel = kernels_[member.architecture];
            kernel.dense != nullptr) {
          kernel.dense->raw_outputs(
              features_.data(), rows.features, count, parameters, raw_outputs_.data());
        } else {
          kernel.compact->raw_outputs(
              float_rows(rows, first, count), count, parameters, raw_outputs_.data());
        }
        for (std::size_t row = 0; row < count; ++row) {
          add_to_mean(member, &raw_outputs_[row * width], outputs + (first + row) * width);
        }
      }
    }
  }

 private:
  using Member = typename PreparedNetwork::LayoutOf<T>::Member;

  /// Returns `count` rows from row `first` as floats. The result is valid until the next call.
  const float* float_rows(const RowsView& rows, std::size_t first, std::size_t count) {
    if (const auto* const floats = std::get_if<const float*>(&rows.values)) {
      return *floats + first * rows.features;
    }
    const auto* const bytes = std::get<const std::uint8_t*>(rows.values) + first * rows.features;
    converted_.assign(bytes, bytes + count * rows.features);
    return converted_.data();
  }

  void reserve(std::size_t rows, std::size_t features) {
    if (rows <= rows_) {
      return;
    }
    rows_ = (rows + kLanes<T> - 1) / kLanes<T> * kLanes<T>;
    features_ = AlignedArray<T>::uninitialized(rows_ * features);
    best_.resize(rows_);
    probability_ = AlignedArray<T>::uninitialized(rows_);
  }

  /// Standardises the next batch, starting at row `first`, into features_. Returns its row count.
  std::size_t load_rows(const RowsView& rows, std::size_t first) {
    const std::size_t count = std::min(GradientKernel<T>::kMaxRowsPerPass, rows.rows - first);
    if (!layout_.has_dense_members) {
      return count;
    }
    reserve(count, rows.features);
    for (std::size_t row = 0; row < count; ++row) {
      layout_.write(rows, first + row, features_.data() + row * rows.features);
    }
    return count;
  }

  [[nodiscard]] double target_value(const Member& member, T z, std::size_t target) const {
    const Standardization& stats = layout_.network.standardization;
    const std::size_t column = layout_.row_width + target;
    if (layout_.network.specs.empty()) {
      return unstandardized(z, stats, column);
    }
    return stats.empty() ? member.output.apply(z, 0, 1)
                         : member.output.apply(z, stats.mean[column], stats.deviation[column]);
  }

  /// Converts a member's raw outputs for one row to probabilities or original units, and adds their
  /// contribution to the ensemble mean.
  void add_to_mean(const Member& member, const T* predicted, double* mean) {
    const Network& network = layout_.network;
    row_.assign(predicted, predicted + network.topology.outputs());
    bool is_finite = true;
    if (has_classes(network.objective)) {
      is_finite = exact_softmax(row_);
    } else {
      for (std::size_t k = 0; k < row_.size(); ++k) {
        row_[k] = target_value(member, predicted[k], k);
        is_finite = is_finite && std::isfinite(row_[k]);
      }
    }
    const double divisor = layout_.total_weight / member.weight;
    // Rounding must not push a probability above 1.
    const double limit =
        member.output.link == Link::kLogit ? 1 : std::numeric_limits<double>::infinity();
    for (std::size_t k = 0; k < row_.size(); ++k) {
      mean[k] = is_finite ? std::min(mean[k] + row_[k] / divisor, limit)
                          : std::numeric_limits<double>::quiet_NaN();
    }
  }

  const PreparedNetwork::LayoutOf<T>& layout_;
  std::vector<MemberKernel<T>> kernels_;  // one per architecture
  std::vector<float> converted_;
  std::size_t rows_ = 0;  // capacity of the buffers
  AlignedArray<T> features_;
  std::vector<std::int32_t> best_;
  AlignedArray<T> probability_;
  std::vector<T> raw_outputs_;
  std::vector<double> row_;
};

template <class T>
std::unique_ptr<Predictor::Backend> PreparedNetwork::LayoutOf<T>::make_backend() const {
  if (is_small) {
    return std::make_unique<Predictor::BlockBackend<T>>(*this);
  }
  return std::make_unique<Predictor::BatchBackend<T>>(*this);
}

PreparedNetwork::PreparedNetwork(Network network) {
  if (network.precision == Precision::kDouble) {
    layout_ = std::make_unique<LayoutOf<double>>(std::move(network));
  } else {
    layout_ = std::make_unique<LayoutOf<float>>(std::move(network));
  }
}

PreparedNetwork::~PreparedNetwork() = default;

const Topology& PreparedNetwork::topology() const { return layout_->network.topology; }

std::uint32_t PreparedNetwork::row_width() const { return layout_->row_width; }

Objective PreparedNetwork::objective() const { return layout_->network.objective; }

std::size_t PreparedNetwork::bytes() const { return layout_->bytes(); }

Predictor::Predictor(std::shared_ptr<const PreparedNetwork> network)
    : network_(std::move(network)), backend_(network_->layout_->make_backend()) {}

Predictor::~Predictor() = default;

void Predictor::predict(const RowsView& rows, std::uint16_t* classes, float* probabilities) {
  GRADMILL_CHECK(rows.features == network_->row_width() &&
                 network_->layout_->network.specs.empty());
  backend_->predict(rows, classes, probabilities);
}

void Predictor::predict_outputs(const RowsView& rows, double* outputs) {
  GRADMILL_CHECK(rows.features == network_->row_width());
  backend_->predict_outputs(rows, outputs);
}

}  // namespace gradmill::ml
