// MlpMember::prepare(): inference with the kernels, and so with the arithmetic, of training.
#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "base/check.h"
#include "ml/gradient/block_kernel.h"
#include "ml/gradient/compact_kernel.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/numerics/aligned.h"
#include "ml/numerics/exact_math.h"
#include "ml/parameter_bytes.h"
#include "ml/training/samples.h"

namespace gradmill::ml {
namespace {

static_assert(MemberBatch::kRowsMax <= GradientKernel<float>::kMaxRowsPerPass);

/// A kernel's most probable classes for one batch.
template <class T>
struct TopClasses {
  /// NaNs are canonicalised, because their sign depends on the instruction set.
  void copy_to(std::size_t rows, std::uint16_t* classes, float* probabilities) const {
    std::copy_n(best.begin(), rows, classes);
    for (std::size_t row = 0; row < rows; ++row) {
      const T value = probability[row];
      probabilities[row] =
          value > 0 ? static_cast<float>(value) : std::numeric_limits<float>::quiet_NaN();
    }
  }

  std::array<std::int32_t, MemberBatch::kRowsMax> best{};
  alignas(kLaneBytes) std::array<T, MemberBatch::kRowsMax> probability{};
};

/// Standardises the rows of a batch, for the networks without an input layout.
template <class T>
class BatchStandardizer {
 public:
  void write_row(const MemberBatch& batch, std::size_t row, T* target) {
    constexpr std::size_t kMaxLookupFeatures = 1024;  // A wider table does not fit in the cache.
    const Standardization& stats = batch.problem().standardization;
    const RowsView& rows = batch.rows();
    const std::size_t first = row * rows.features;
    if (const auto* const bytes = std::get_if<const std::uint8_t*>(&rows.values)) {
      if (byte_table_.empty() && !stats.empty() && rows.features <= kMaxLookupFeatures) {
        byte_table_ = standardized_bytes<T>(stats, rows.features);
      }
      write_standardized<T>({*bytes + first, rows.features}, stats, byte_table_, target);
    } else {
      const float* const floats = std::get<const float*>(rows.values);
      write_standardized<T>({floats + first, rows.features}, stats, target);
    }
  }

  /// Returns all rows, [rows, features]. They are computed once per batch.
  const T* all_rows(const MemberBatch& batch) {
    if (sequence_ != batch.sequence()) {
      const RowsView& rows = batch.rows();
      const std::size_t size = (rows.rows + kLanes<T> - 1) / kLanes<T> * kLanes<T> * rows.features;
      if (size > values_.size()) {
        values_ = AlignedArray<T>::uninitialized(size);
      }
      for (std::size_t row = 0; row < rows.rows; ++row) {
        write_row(batch, row, values_.data() + row * rows.features);
      }
      sequence_ = batch.sequence();
    }
    return values_.data();
  }

 private:
  std::vector<T> byte_table_;
  AlignedArray<T> values_;
  std::uint64_t sequence_ = 0;
};

/// Finds the top class with BlockKernel, which is faster for a single small classifier.
template <class T>
class BlockClassifier {
 public:
  BlockClassifier(const TrainingConfig& network, std::span<const T> parameters)
      : kernel_(network.topology, network.activation, 1),
        padded_((network.topology.features() + kLanes<T> - 1) / kLanes<T> * kLanes<T>),
        features_(padded_ * kBlockRows),
        strip_(kLanes<T> * padded_) {
    kernel_.prepare(parameters);
  }

  void predict(const MemberBatch& batch,
               BatchStandardizer<T>& inputs,
               TopClasses<T>& top,
               std::uint16_t* classes,
               float* probabilities) {
    for (std::size_t first = 0; first < batch.rows().rows; first += kBlockRows) {
      const std::size_t count = std::min(kBlockRows, batch.rows().rows - first);
      load_rows(batch, inputs, first, count);
      kernel_.predict(features_.data(), count, top.best.data(), top.probability.data());
      top.copy_to(count, classes + first, probabilities + first);
    }
  }

 private:
  void load_rows(const MemberBatch& batch,
                 BatchStandardizer<T>& inputs,
                 std::size_t first,
                 std::size_t count) {
    const RowsView& rows = batch.rows();
    const auto* const bytes = std::get_if<const std::uint8_t*>(&rows.values);
    if (bytes != nullptr && batch.problem().standardization.empty()) {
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
        inputs.write_row(batch, first + row, strip_.data() + (row - k) * padded_);
      }
      kernels().table<T>().transpose(
          features_.data() + k, kBlockRows, strip_.data(), padded_, kLanes<T>, padded_);
    }
  }

  BlockKernel<T> kernel_;
  std::size_t padded_;
  AlignedArray<T> features_;  // [features][kBlockRows]
  AlignedArray<T> strip_;     // [kLanes][padded_], before transposition
};

/// The mini-batch kernel of a network, with its buffers. Exactly one pointer is set.
template <class T>
struct InferenceKernel {
  explicit InferenceKernel(const TrainingConfig& network) {
    if (network.inputs.empty()) {
      dense = make_gradient_kernel<T>(network, 1);
    } else {
      compact = std::make_unique<CompactKernel<T>>(member_spec(network), network.activation);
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

/// The buffers that the networks of one Predictor share.
template <class T>
struct MlpWorkspace {
  /// Equal networks share a kernel, so that its buffers stay in the cache.
  InferenceKernel<T>& kernel_for(const TrainingConfig& network) {
    auto found = by_network.find(&network);
    if (found == by_network.end()) {
      const auto equal = std::ranges::find_if(
          by_network, [&](const auto& entry) { return *entry.first == network; });
      auto kernel =
          equal == by_network.end() ? std::make_shared<InferenceKernel<T>>(network) : equal->second;
      found = by_network.emplace(&network, std::move(kernel)).first;
    }
    return *found->second;
  }

  TopClasses<T> top;
  std::map<const TrainingConfig*, std::shared_ptr<InferenceKernel<T>>> by_network;
  std::optional<BlockClassifier<T>> blocks;
  BatchStandardizer<T> inputs;
  std::vector<T> raw_outputs;
};

template <class T>
class PreparedMlp final : public PreparedMember {
 public:
  PreparedMlp(const MlpMember& member, Objective objective)
      : network_{.topology = member.spec().topology,
                 .objective = objective,
                 .activation = member.activation(),
                 .inputs = member.spec().inputs},
        output_(member.spec().output) {
    const std::vector<T> flat = parameters_from<T>(member.parameters());
    parameters_ = InferenceKernel<T>(network_).prepare(flat);
    if (uses_blocks(network_)) {
      flat_ = AlignedArray<T>::uninitialized(flat.size());
      std::ranges::copy(flat, flat_.data());
    }
  }

  void predict(MemberBatch& batch, double* outputs) const override {
    auto& workspace = batch.workspace<MlpWorkspace<T>>();
    const RowsView& rows = batch.rows();
    const std::size_t width = network_.topology.outputs();
    std::vector<T>& raw = workspace.raw_outputs;
    raw.resize(rows.rows * width);
    if (const InferenceKernel<T>& kernel = workspace.kernel_for(network_);
        kernel.dense != nullptr) {
      kernel.dense->raw_outputs(workspace.inputs.all_rows(batch),
                                rows.features,
                                rows.rows,
                                parameters_.data(),
                                raw.data());
    } else {
      kernel.compact->raw_outputs(batch.compact(), rows.rows, parameters_.data(), raw.data());
    }
    std::ranges::copy(raw, outputs);
    for (std::size_t row = 0; row < rows.rows; ++row) {
      apply_link(batch.problem(), {outputs + row * width, width});
    }
  }

  bool predict_top_class(MemberBatch& batch,
                         std::uint16_t* classes,
                         float* probabilities) const override {
    if (!network_.inputs.empty()) {
      return false;
    }
    auto& workspace = batch.workspace<MlpWorkspace<T>>();
    TopClasses<T>& top = workspace.top;
    if (flat_.size() > 0) {
      if (!workspace.blocks) {
        workspace.blocks.emplace(network_, std::span(flat_.data(), flat_.size()));
      }
      workspace.blocks->predict(batch, workspace.inputs, top, classes, probabilities);
    } else {
      workspace.kernel_for(network_).dense->predict(workspace.inputs.all_rows(batch),
                                                    batch.rows().rows,
                                                    parameters_.data(),
                                                    top.best.data(),
                                                    top.probability.data());
      top.copy_to(batch.rows().rows, classes, probabilities);
    }
    return true;
  }

  [[nodiscard]] std::size_t bytes() const override {
    return (parameters_.size() + flat_.size()) * sizeof(T);
  }

 private:
  /// Converts a row's raw outputs to probabilities or original units. An overflow stays non-finite.
  void apply_link(const Problem& problem, std::span<double> row) const {
    if (has_classes(problem.objective)) {
      static_cast<void>(exact_softmax(row));
      return;
    }
    const Standardization& stats = problem.standardization;
    for (std::size_t k = 0; k < row.size(); ++k) {
      const std::size_t column = problem.row_width + k;
      if (output_ == OutputTransform()) {  // The default bounds would hide an overflow.
        row[k] = unstandardized(row[k], stats, column);
      } else {
        row[k] = stats.empty() ? output_.apply(row[k], 0, 1)
                               : output_.apply(row[k], stats.mean[column], stats.deviation[column]);
      }
    }
  }

  TrainingConfig network_;
  OutputTransform output_;
  AlignedArray<T> parameters_;  // in the layout of InferenceKernel
  AlignedArray<T> flat_;        // for BlockClassifier; empty unless that applies
};

}  // namespace

std::unique_ptr<const PreparedMember> MlpMember::prepare(const Problem& problem) const {
  GRADMILL_CHECK(!parameters_.empty() && spec_.row_width() == problem.row_width &&
                 spec_.topology.outputs() == problem.outputs);
  if (precision_ == Precision::kDouble) {
    return std::make_unique<PreparedMlp<double>>(*this, problem.objective);
  }
  return std::make_unique<PreparedMlp<float>>(*this, problem.objective);
}

}  // namespace gradmill::ml
