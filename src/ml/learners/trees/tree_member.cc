#include "ml/learners/trees/tree_member.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include <fmt/core.h>

#include "ml/ensemble/byte_archive.h"
#include "ml/inference/latency.h"
#include "ml/inference/member_settings.h"
#include "ml/learners/trees/tree_inputs.h"
#include "ml/numerics/exact_math.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

/// Calls visit(name, type, array) for the tensors of `parameters`, in their stored order.
void visit_tree_tensors(auto& parameters, const auto& visit) {
  visit("bias", TensorType::kFloat, parameters.bias);
  visit("nodes.feature", TensorType::kInt32, parameters.forest.features);
  visit("nodes.value", TensorType::kFloat, parameters.forest.values);
  visit("statistics", TensorType::kFloat, parameters.statistics);
}

TreeParameters tree_parameters_of(std::span<const Tensor> tensors) {
  TreeParameters parameters;
  std::size_t used = 0;
  visit_tree_tensors(parameters,
                     [&]<class T>(std::string_view name, TensorType type, std::vector<T>& values) {
                       const auto found = std::ranges::find(tensors, name, &Tensor::name);
                       if (found != tensors.end() && found->type == type &&
                           found->shape.size() == 1 && !found->data.empty()) {
                         values = parameters_from<T>(found->data);
                         ++used;
                       }
                     });
  require_input(used == tensors.size(), "a tensor of its trees has a wrong name, dtype or shape");
  return parameters;
}

class PreparedTrees final : public PreparedMember {
 public:
  PreparedTrees(TreeMember::Spec spec, const TreeParameters& parameters)
      : spec_(std::move(spec)),
        width_(spec_.inputs.dense_inputs()),
        bias_(parameters.bias),
        statistics_(parameters.statistics),
        forest_(parameters.forest, bias_.size()) {}

  void predict(MemberBatch& batch, double* outputs) const override {
    constexpr std::size_t kCachedInputs = 8192;
    const std::size_t step = std::max<std::size_t>(32, kCachedInputs / width_);
    for (std::size_t first = 0; first < batch.rows().rows; first += step) {
      predict_rows(batch, first, std::min(step, batch.rows().rows - first), outputs);
    }
  }

  [[nodiscard]] std::size_t bytes() const override {
    return forest_.bytes() + statistics_.size() * sizeof(float);
  }

 private:
  struct Workspace {
    std::vector<std::uint32_t> indices;
    std::vector<double> margins;
  };

  void predict_rows(MemberBatch& batch,
                    std::size_t first,
                    std::size_t rows,
                    double* outputs) const {
    const Problem& problem = batch.problem();
    auto& [indices, margins] = batch.workspace<Workspace>();
    indices.resize(rows);
    std::iota(indices.begin(), indices.end(), static_cast<std::uint32_t>(first));
    const std::vector<float> inputs =
        tree_inputs(spec_.inputs, batch.compact(), indices, statistics_);
    margins.clear();
    for (std::size_t row = 0; row < rows; ++row) {
      margins.insert(margins.end(), bias_.begin(), bias_.end());
    }
    forest_.add_to(inputs.data(), rows, width_, margins.data());
    for (std::size_t row = 0; row < rows; ++row) {
      double* const of_row = outputs + (first + row) * problem.outputs;
      write_tree_outputs(problem, spec_.output, &margins[row * bias_.size()], of_row);
      if (has_classes(problem.objective)) {
        static_cast<void>(exact_softmax({of_row, problem.outputs}));  // The margins are finite.
      }
    }
  }

  TreeMember::Spec spec_;
  std::size_t width_;
  std::vector<float> bias_;
  std::vector<float> statistics_;
  PackedForest forest_;
};

}  // namespace

std::string TreeParameters::encode() const {
  ArchiveWriter writer;
  visit_tree_tensors(*this, [&](auto, auto, const auto& values) { writer.field(values); });
  return std::move(writer.bytes);
}

TreeParameters TreeParameters::decode(std::string_view bytes) {
  ArchiveReader reader = {bytes, "the trees are malformed"};
  TreeParameters parameters;
  visit_tree_tensors(parameters, [&](auto, auto, auto& values) { reader.field(values); });
  reader.require(reader.rest.empty());
  return parameters;
}

void TreeParameters::check(const Problem& problem, const InputLayout& inputs) const {
  const auto is_finite = [](float value) { return std::isfinite(value); };
  require_input(bias.size() == trees_per_round(problem) && std::ranges::all_of(bias, is_finite) &&
                    statistics.size() == inputs.statistics_size() &&
                    std::ranges::all_of(statistics, is_finite) && forest.nodes() > 0 &&
                    forest.nodes() <= kParametersMax && forest.is_valid(inputs.dense_inputs()) &&
                    forest.trees() % bias.size() == 0,
                "a member's trees are malformed, or do not match the model's inputs or outputs");
}

void write_tree_outputs(const Problem& problem,
                        const OutputTransform& output,
                        const double* margins,
                        double* outputs) {
  if (has_classes(problem.objective)) {
    outputs[0] = 0;
    std::copy_backward(margins, margins + trees_per_round(problem), outputs + problem.outputs);
    return;
  }
  const auto& [mean, deviation] = problem.standardization;
  for (std::size_t k = 0, column = problem.row_width; k < problem.outputs; ++k, ++column) {
    outputs[k] = mean.empty() ? output.apply(margins[k], 0, 1)
                              : output.apply(margins[k], mean[column], deviation[column]);
  }
}

MemberLoader TreeMember::loader(const Problem& problem, const MemberSettings& settings) {
  Spec spec;
  MemberSettings shared = settings;
  for (std::uint32_t depth = 1; depth <= kTreeDepthMax; ++depth) {
    spec.depth = shared["depth"] == std::to_string(depth) ? depth : spec.depth;
  }
  require_input(spec.depth > 0, "its trees have no valid depth");
  shared.erase("depth");
  read_member_settings(shared, spec.inputs, spec.output);
  check_tree_layout(spec.inputs, problem.row_width);
  return [&problem, spec = std::move(spec)](std::span<const Tensor> stored) {
    TreeParameters loaded = tree_parameters_of(stored);
    loaded.check(problem, spec.inputs);
    return std::make_shared<const TreeMember>(spec, std::move(loaded));
  };
}

MemberDescription TreeMember::description() const {
  return {fmt::format("boosted trees of depth {}", spec_.depth)};
}

std::vector<Tensor> TreeMember::tensors() const {
  std::vector<Tensor> all;
  visit_tree_tensors(
      parameters_, [&]<class T>(const char* name, TensorType type, const std::vector<T>& values) {
        if (!values.empty()) {
          all.push_back(
              {name,
               type,
               {values.size()},
               {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(T)}});
        }
      });
  return all;
}

MemberSettings TreeMember::settings() const {
  MemberSettings all = member_settings(spec_.inputs, spec_.output);
  all["depth"] = std::to_string(spec_.depth);
  return all;
}

double TreeMember::latency() const {
  return forest_latency(spec_.inputs,
                        static_cast<double>(parameters_.forest.trees()) * spec_.depth);
}

MemberPtr TreeMember::with_logit_offsets(std::span<const double> offsets) const {
  TreeParameters shifted = parameters_;
  // Of two classes, only the second has trees.
  const std::size_t first = offsets.size() - shifted.bias.size();
  for (std::size_t k = 0; k < shifted.bias.size(); ++k) {
    shifted.bias[k] += static_cast<float>(offsets[first + k] - (first > 0 ? offsets[0] : 0));
  }
  return std::make_shared<const TreeMember>(spec_, std::move(shifted));
}

std::unique_ptr<const PreparedMember> TreeMember::prepare(const Problem& /*problem*/) const {
  return std::make_unique<PreparedTrees>(spec_, parameters_);
}

}  // namespace gradmill::ml
