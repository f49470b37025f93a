#include "pipeline/plan/table_shards.h"

#include <utility>
#include <vector>

#include "pipeline/plan/folds.h"
#include "pipeline/plan/held_out_folds.h"
#include "pipeline/plan/row_split.h"
#include "pipeline/plan/split_warnings.h"
#include "pipeline/plan/validation_set.h"

namespace gradmill::pipeline {
namespace {

void choose_ensemble_shards(TablePlan& plan, std::size_t count, bool is_sample) {
  const std::uint32_t folds = plan.network().members;
  std::vector<std::uint8_t> blocks =
      assign_blocks(plan.data.training, plan.job.schema, plan.rows, folds, plan.repeats);
  if (count > 1 || plan.job.specification.ensemble()->portfolio.members_max > 0) {
    for (std::size_t n = blocks.size(); n < plan.rows.size(); ++n) {
      blocks.push_back(static_cast<std::uint8_t>(n % (std::size_t{2} * folds)));
    }
  }
  if (!is_sample) {  // The rows of partitions get other blocks.
    const std::vector<std::uint8_t> numbers = choose_held_out_folds(plan, blocks);
    for (std::uint8_t& block : blocks) {
      block = renumber_fold(block, numbers);
    }
  }
  if (count == 1) {
    plan.shards = {plan.rows};
    plan.blocks.push_back(std::move(blocks));
    return;
  }
  plan.shards = assign_shards(plan.data.training, plan.job.schema, plan.rows, count, plan.repeats);
  for (model::Rows& shard : plan.shards) {
    std::vector<std::uint8_t>& of_shard = plan.blocks.emplace_back();
    for (std::uint32_t& position : shard) {
      of_shard.push_back(blocks[position]);
      position = plan.rows[position];
    }
  }
}

void choose_validation_shards(TablePlan& plan) {
  auto [rows, weights] = select_validation_rows(plan.data,
                                                plan.signature,
                                                plan.rows,
                                                plan.held_out,
                                                plan.job,
                                                plan.repeats == RepeatedRows::kIndependent);
  plan.validation_weights = std::move(weights);
  const table::Table& table = plan.data.validation ? *plan.data.validation : plan.data.training;
  plan.validation_shards =
      plan.options.shards_by_file()
          ? split_by_file(rows, table)
          : split_round_robin(rows, shard_count(rows.size(), plan.feature_count()));
  std::erase(plan.validation_shards, model::Rows());
}

}  // namespace

void plan_shards(TablePlan& plan, std::size_t ensemble_shards, bool is_sample) {
  if (plan.options.shards_by_file()) {
    plan.shards = split_by_file(plan.rows, plan.data.training);
    plan.warn({.code = "skewed_shards",
               .message = class_skew_warning(plan.data, plan.signature, plan.shards),
               .remedy = {.option = "optimizer", .advice = "or use another {}"}});
    std::erase(plan.shards, model::Rows());
  } else if (plan.job.specification.ensemble() != nullptr) {
    choose_ensemble_shards(plan, ensemble_shards, is_sample);
  } else {
    plan.shards = split_round_robin(plan.rows, shard_count(plan.shape.rows, plan.feature_count()));
  }
  choose_validation_shards(plan);
}

}  // namespace gradmill::pipeline
