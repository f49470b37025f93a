#include "model/evaluation/totals.h"

#include <algorithm>
#include <cmath>
#include <functional>

#include "base/stop.h"
#include "ml/ensemble/balance.h"
#include "ml/inference/predictor.h"
#include "model/formats/shard_blob.h"

namespace gradmill::evaluation {
namespace {

/// Predicts evenly spaced rows of `shard`. Rows whose prediction overflows are left out.
ml::HeldOut predict_training_rows(const formats::ShardView& shard,
                                  ml::Predictor& predictor,
                                  std::size_t width,
                                  const std::stop_token& stop) {
  constexpr std::size_t kRowsMax = 1U << 17U;  // More than any table that has only one shard.
  constexpr std::size_t kValuesMax = 1U << 22U;
  constexpr std::uint32_t kChunkRows = 256;
  const auto stride =
      static_cast<std::uint32_t>(1 + shard.rows / std::min(kRowsMax, kValuesMax / width));
  const std::uint32_t rows = (shard.rows + stride - 1) / stride;
  ml::HeldOut sample;
  std::vector<double> outputs(kChunkRows * width);
  for (std::uint32_t done = 0; done < rows; done += kChunkRows) {
    throw_if_stopped(stop);
    const ml::Shard chunk =
        formats::decode_rows(shard, done * stride, std::min(kChunkRows, rows - done), stride);
    std::visit(
        [&](const auto& values) {
          predictor.predict_outputs({chunk.rows, chunk.features, values.data()}, outputs.data());
        },
        chunk.values);
    for (std::uint32_t row = 0; row < chunk.rows; ++row) {
      if (std::isnan(outputs[row * width])) {
        continue;
      }
      sample.rows.push_back((done + row) * stride);
      sample.weights.push_back(chunk.weights.empty() ? 1 : chunk.weights[row]);
      sample.outputs.append_range(std::span(outputs).subspan(row * width, width));
      if (chunk.target_count == 0) {
        sample.truth.push_back(chunk.labels[row]);
      } else {
        sample.truth.append_range(std::span(chunk.targets).subspan(row * width, width));
      }
    }
  }
  return sample;
}

}  // namespace

bool balances_totals(const JobSpecification& specification) {
  // A CNN's rows are pixels, from which its member, the last layer, cannot predict.
  return specification.ensemble() != nullptr && !specification.ensemble()->target_means.empty() &&
         specification.learner()->name() != "cnn";
}

void balance_totals(const JobSpecification& specification,
                    TrainedMembers& trained,
                    const BlobLoader& load,
                    const std::stop_token& stop) {
  // Shifting the logits of each member is nearly, but not exactly, like shifting those of their
  // mean. A large step therefore gets a second pass.
  constexpr int kPassesMax = 2;
  constexpr double kSmallStep = 0.05;
  if (!balances_totals(specification) || trained.members.empty()) {
    return;
  }
  const ml::Problem problem = specification.learner()->problem();
  const ml::CrossTablesPtr crosses = trained_crosses(specification, trained.members, load);
  const Blob blob = load(specification.shards.front());
  const formats::ShardView shard = formats::view_shard(*blob.bytes);
  require_input(shard.features == problem.row_width && shard.target_count == problem.target_count(),
                "the job's rows do not match its model");
  std::vector<double> offsets(problem.outputs);
  for (int pass = 0; pass < kPassesMax; ++pass) {
    std::vector<ml::WeightedMember> members = trained.members;
    ml::shift_members(problem, offsets, members);
    ml::Predictor predictor(problem, members, crosses);
    const std::vector<double> step =
        ml::balancing_offsets(problem,
                              predict_training_rows(shard, predictor, problem.outputs, stop),
                              specification.ensemble()->target_means);
    std::ranges::transform(offsets, step, offsets.begin(), std::plus());
    if (!ml::has_logit_offsets(problem) ||
        std::ranges::all_of(step, [](double part) { return std::abs(part) < kSmallStep; })) {
      break;
    }
  }
  apply_offsets(specification, offsets, trained);
}

void apply_offsets(const JobSpecification& specification,
                   std::span<const double> offsets,
                   TrainedMembers& trained) {
  const ml::Problem problem = specification.learner()->problem();
  require_input(offsets.empty() || offsets.size() == problem.outputs,
                "the offsets do not match the model's outputs");
  ml::shift_members(problem, offsets, trained.members);
  ml::shift_outputs(problem, offsets, trained.selection.out_of_fold.outputs);
  trained.offsets.assign_range(offsets);
}

ml::Problem trained_problem(const JobSpecification& specification, const TrainedMembers& trained) {
  return ml::shifted_problem(specification.learner()->problem(), trained.offsets);
}

}  // namespace gradmill::evaluation
