#include "pipeline/plan/plan_notes.h"

#include <algorithm>
#include <map>
#include <string_view>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "protocol/model_metadata.h"

namespace gradmill::pipeline {
namespace {

std::string_view candidate_families(const ml::Portfolio& portfolio) {
  const auto networks = std::ranges::count_if(
      portfolio.candidates, [](const ml::LearnerPtr& learner) { return learner->name() == "mlp"; });
  return networks == 0                                  ? "boosted trees"
         : networks == std::ssize(portfolio.candidates) ? "networks"
                                                        : "networks and boosted trees";
}

std::string ensemble_note(const ml::Portfolio& portfolio) {
  if (portfolio.further > 0) {
    return fmt::format("training {} candidates ({}) for a weighted ensemble: up to {} fits",
                       portfolio.candidates.size(),
                       candidate_families(portfolio),
                       ml::fit_count_max(portfolio));
  }
  const bool is_network = portfolio.candidate(0)->name() == "mlp";
  if (portfolio.listed() == 1 && is_network && portfolio.may_grow) {
    return fmt::format("growing a network while validation supports it: up to {} fits",
                       ml::fit_count_max(portfolio));
  }
  if (portfolio.listed() > 1) {
    return fmt::format("comparing {} kinds of model ({}), then training {} of each useful kind",
                       portfolio.listed(),
                       candidate_families(portfolio),
                       portfolio.members());
  }
  const std::string topology = portfolio.candidate(0)->member("", 1)->description().topology;
  return fmt::format("training {} {}{} {}, {}",
                     portfolio.members(),
                     is_network ? "network" : "model",
                     portfolio.members() == 1 ? "" : "s",
                     is_network ? "of " + topology : "(" + topology + ")",
                     portfolio.is_temporal      ? "after a backtest on the latest rows"
                     : portfolio.members() == 1 ? "validated on held-out rows"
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
  if (job.ensemble() == nullptr) {
    return {.code = "single_network",
            .message =
                "the options for rounds select a single network; omit them to compare candidates, "
                "as the default recipe does"};
  }
  const std::size_t shards = job.shards.size();
  return {.code = "recipe",
          .message =
              ensemble_note(job.ensemble()->portfolio) +
              (shards > 1 ? fmt::format("; each fit runs in rounds over {} shards", shards) : "")};
}

}  // namespace gradmill::pipeline
