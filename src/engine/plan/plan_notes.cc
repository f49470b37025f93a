#include "engine/plan/plan_notes.h"

#include <algorithm>
#include <map>
#include <string_view>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "protocol/model_metadata.h"

namespace gradmill::engine {
namespace {

std::string ensemble_note(const TrainingPlan& plan) {
  const ml::TrainingConfig& rule = plan.rule;
  if (rule.search > 0) {
    return fmt::format("searching among {} candidates for a weighted ensemble: up to {} fits",
                       rule.search,
                       plan.rounds);
  }
  if (!plan.portfolio.alternatives.empty()) {
    return fmt::format(
        "comparing {} kinds of network, then training {} of each useful kind: up to {} fits",
        plan.portfolio.alternatives.size() + 1,
        rule.members,
        plan.rounds);
  }
  return fmt::format("training {} networks of {}, {}",
                     rule.members,
                     topology_text(rule.topology),
                     plan.portfolio.is_temporal ? "on all rows after validation"
                                                : "one per cross-validation fold");
}

}  // namespace

Diagnostics merged_category_notes(const table::Encoder& encoder, const table::Schema& schema) {
  std::map<std::string_view, std::uint64_t> categories;
  for (const table::ColumnSummary& column : schema.columns) {
    categories[column.name] = column.values;
  }
  Diagnostics notes;
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto* const input = std::get_if<table::CategoricalInput>(&column.input);
    const std::uint64_t all = categories[column.name];
    if (input != nullptr && input->has_others &&
        all > std::max<std::uint64_t>(table::kOneHotCategoriesMax, input->values.size())) {
      notes.push_back(
          {.code = "categories_merged",
           .column = column.name,
           .message = fmt::format("column {}: the rarest {} of {} categories are merged into one",
                                  formats::in_quotes(column.name),
                                  all - input->values.size(),
                                  all)});
    }
  }
  return notes;
}

Diagnostic recipe_note(const TrainingPlan& plan, std::size_t shards) {
  if (plan.is_ensemble()) {
    return {.code = "recipe", .message = ensemble_note(plan)};
  }
  return {.code = "large_table",
          .message = fmt::format(
              "the table is large: training one network of {} in {} rounds over {} shards",
              topology_text(plan.rule.topology),
              plan.rounds,
              shards),
          .remedy = {"strategy", "ensemble", "use {} to train an ensemble instead"}};
}

}  // namespace gradmill::engine
