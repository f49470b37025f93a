#include "engine/plan/plan_notes.h"

#include <algorithm>
#include <map>
#include <string_view>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "protocol/model_metadata.h"

namespace gradmill::engine {
namespace {

std::string ensemble_note(const ml::Portfolio& portfolio) {
  if (portfolio.search > 0) {
    return fmt::format("searching among {} candidates for a weighted ensemble: up to {} fits",
                       portfolio.search,
                       ml::fit_count_max(portfolio));
  }
  if (portfolio.listed() > 1) {
    return fmt::format(
        "comparing {} kinds of network, then training {} of each useful kind: up to {} fits",
        portfolio.listed(),
        portfolio.folds(),
        ml::fit_count_max(portfolio));
  }
  return fmt::format("training {} networks of {}, {}",
                     portfolio.folds(),
                     portfolio.candidate(0)->member("", 1)->description().topology,
                     portfolio.is_temporal ? "after a backtest on the latest rows"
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

Diagnostic recipe_note(const JobSpecification& job) {
  if (job.ensemble() != nullptr) {
    return {.code = "recipe", .message = ensemble_note(job.ensemble()->portfolio)};
  }
  return {.code = "large_table",
          .message = fmt::format(
              "the table is large: training one network of {} in {} rounds over {} shards",
              topology_text(job.rounds()->rule.topology),
              job.rounds()->rounds,
              job.shards.size()),
          .remedy = {"strategy", "ensemble", "use {} to train an ensemble instead"}};
}

}  // namespace gradmill::engine
