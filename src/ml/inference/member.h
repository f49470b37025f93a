// The interface of a trained model of any learner. A model is the weighted mean of its members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <typeindex>
#include <variant>
#include <vector>

#include "ml/input_layout.h"
#include "ml/problem.h"
#include "ml/tensor.h"

namespace gradmill::ml {

struct CrossTables;

/// A non-owning view of unstandardised features: row-major [rows, features], as bytes or floats.
struct RowsView {
  std::size_t rows = 0;
  std::size_t features = 0;
  std::variant<const std::uint8_t*, const float*> values;

  /// Returns `count` rows, starting at row `first`.
  [[nodiscard]] RowsView slice(std::size_t first, std::size_t count) const;
};

/// The rows that a Predictor passes to its members, and the buffers that they share. It serves one
/// model and one thread, and is reused for each batch.
class MemberBatch {
 public:
  static constexpr std::size_t kRowsMax = 1024;

  /// The arguments must outlive this object. `crosses` may be null.
  explicit MemberBatch(const Problem& problem, const CrossTables* crosses = nullptr)
      : problem_(problem), crosses_(crosses) {}

  /// Starts the next batch, which has at most kRowsMax rows.
  void reset(const RowsView& rows);

  [[nodiscard]] const Problem& problem() const { return problem_; }
  [[nodiscard]] const RowsView& rows() const { return rows_; }
  /// Returns the rows as floats, [rows, row_width], which stay valid until reset().
  [[nodiscard]] const float* floats();
  /// Like floats(), with the inputs of the model's crosses.
  [[nodiscard]] CompactRows compact();
  /// Counts the batches from 1, so that members can compute a shared input once per batch.
  [[nodiscard]] std::uint64_t sequence() const { return sequence_; }

  /// Returns the only instance of Workspace, which is created on first use and survives reset().
  template <class Workspace>
  [[nodiscard]] Workspace& workspace() {
    std::shared_ptr<void>& slot = workspaces_[typeid(Workspace)];
    if (slot == nullptr) {
      slot = std::make_shared<Workspace>();
    }
    return *static_cast<Workspace*>(slot.get());
  }

 private:
  const Problem& problem_;
  const CrossTables* crosses_;
  RowsView rows_;
  std::uint64_t sequence_ = 0;
  std::vector<float> floats_;
  std::vector<float> cross_inputs_;
  std::map<std::type_index, std::shared_ptr<void>> workspaces_;
};

/// A member in the memory layout that its inference needs. Immutable and thread-safe.
class PreparedMember {
 public:
  virtual ~PreparedMember() = default;

  /// Writes class probabilities, or targets in their original units, to `outputs`, [rows, outputs].
  /// A non-finite value marks a row that overflowed. A row's result must be bit-identical on every
  /// machine and in every batch.
  virtual void predict(MemberBatch& batch, double* outputs) const = 0;

  /// An optional faster Predictor::predict() for a model's only member. Returns false if there is
  /// none.
  virtual bool predict_top_class(MemberBatch& /*batch*/,
                                 std::uint16_t* /*classes*/,
                                 float* /*probabilities*/) const {
    return false;
  }

  /// Returns the approximate memory use in bytes.
  [[nodiscard]] virtual std::size_t bytes() const = 0;
};

/// What a member needs besides its tensors, as UTF-8 text by name.
using MemberSettings = std::map<std::string, std::string>;

/// Describes a member to users.
struct MemberDescription {
  std::string topology;  ///< The structure in a few characters, such as "16-24-26".
  std::map<std::string, std::string> properties{};  ///< Such as "activation": "relu".

  friend bool operator==(const MemberDescription&, const MemberDescription&) = default;
};

/// A trained model of one learner. Immutable and thread-safe.
class Member {
 public:
  virtual ~Member() = default;

  /// Returns the name under which this kind of member is registered, such as "mlp".
  [[nodiscard]] virtual std::string_view learner() const = 0;
  [[nodiscard]] virtual MemberDescription description() const = 0;

  /// Returns views of the parameters, in the order in which they are stored and hashed. The names
  /// `mean`, `std`, `metadata`, `crosses.*` and `backbone.*` are reserved.
  [[nodiscard]] virtual std::vector<Tensor> tensors() const = 0;
  /// Returns the number of parameters that it has expanded from smaller tensors.
  [[nodiscard]] virtual std::uint64_t unpacked_values() const { return 0; }
  [[nodiscard]] virtual MemberSettings settings() const { return {}; }
  /// Returns how many inputs it needs from the model's crosses; see InputLayout::cross_inputs.
  [[nodiscard]] virtual std::uint32_t cross_inputs() const { return 0; }
  /// Returns the estimated seconds to predict one row (ml/inference/latency.h), or 0 if they are
  /// unknown.
  [[nodiscard]] virtual double latency() const { return 0; }

  /// Returns a copy that adds `offsets`, [outputs], to the logits of its classes or labels, or null
  /// if this kind of member cannot.
  [[nodiscard]] virtual std::shared_ptr<const Member> with_logit_offsets(
      std::span<const double> /*offsets*/) const {
    return nullptr;
  }

  /// Converts the member for inference. The result may outlive the member and `problem`.
  [[nodiscard]] virtual std::unique_ptr<const PreparedMember> prepare(
      const Problem& problem) const = 0;
};

using MemberPtr = std::shared_ptr<const Member>;

struct WeightedMember {
  MemberPtr member;
  double weight = 1;  ///< Positive. The weights of a model need not sum to 1.
};

[[nodiscard]] double total_weight(std::span<const WeightedMember> members);

/// Returns the largest Member::cross_inputs().
[[nodiscard]] std::uint32_t cross_inputs_of(std::span<const WeightedMember> members);

/// The members of a model that have the same learner and description.
struct MemberGroup {
  std::string learner;
  MemberDescription description;
  std::uint32_t count = 0;
  double weight = 0;  ///< Their share of the model's total weight.

  friend bool operator==(const MemberGroup&, const MemberGroup&) = default;
};

/// Summarises a model for reports, in the order of its members.
[[nodiscard]] std::vector<MemberGroup> group_members(std::span<const WeightedMember> members);
[[nodiscard]] std::uint32_t member_count(std::span<const MemberGroup> groups);

/// Creates a member from a copy of untrusted tensors, in any order. Their names are distinct, their
/// values finite, and their data matches their shapes. Throws Error(kInvalidInput).
using MemberLoader = std::function<MemberPtr(std::span<const Tensor> tensors)>;

/// Parses untrusted settings, once for all members that share them. `problem` outlives the result.
/// Throws Error(kInvalidInput).
using MemberKind = MemberLoader (*)(const Problem& problem, const MemberSettings& settings);

/// Lets model files have members of `learner`. Thread-safe and idempotent.
void register_member_kind(const std::string& learner, MemberKind kind);

/// Returns the kind registered for `learner`, or null. Thread-safe.
[[nodiscard]] MemberKind find_member_kind(const std::string& learner);

}  // namespace gradmill::ml
