// Chooses the derived columns of a table, and adds them to its encoder.
#include <algorithm>
#include <cmath>
#include <ranges>

#include <fmt/format.h>

#include "base/formats/text.h"
#include "base/plain_text.h"
#include "gradmill/options.h"
#include "pipeline/plan/candidates.h"
#include "pipeline/plan/derived_proposals.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/search_sample.h"
#include "table/encode/derived_column.h"
#include "table/profile/leakage.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kDerivedColumnsMax = 8;

/// Returns the positions in a row of the numbers that must not be operands, because a derived
/// column could reverse their effect.
std::vector<std::size_t> monotone_positions(const DataShape& shape) {
  std::vector<std::size_t> positions = shape.increasing_values;
  positions.append_range(shape.decreasing_values);
  return positions;
}

/// Omits each of the recipe's columns whose operands have gone, or have another type.
std::vector<table::DerivedColumn> find_named_derived(std::span<const NamedDerived> named,
                                                     const DataShape& shape,
                                                     DerivedSample& sample) {
  const std::vector<table::EncodedColumn>& columns = sample.encoder().columns();
  const auto index_of = [&](const std::string& name) {
    const auto index = static_cast<std::size_t>(
        std::ranges::find(columns, name, &table::EncodedColumn::name) - columns.begin());
    return index < columns.size() && !std::ranges::contains(monotone_positions(shape),
                                                            sample.encoder().offsets()[index])
               ? std::optional(index)
               : std::nullopt;
  };
  std::vector<table::DerivedColumn> found;
  for (const NamedDerived& derived : named | std::views::take(kDerivedColumnsMax + 1)) {
    const std::optional<std::size_t> left = index_of(derived.left);
    const std::optional<std::size_t> right = index_of(derived.right);
    if (left && right && table::can_derive(derived.operation, columns[*left], columns[*right])) {
      found.push_back(sample.column(derived.operation, *left, *right));
    }
  }
  return found;
}

/// Returns the columns of the encoder in the order of their `ranked` keys. The time comes first.
std::vector<std::size_t> ranked_columns(const table::Encoder& encoder,
                                        const SampleKeys& keys,
                                        std::span<const std::size_t> ranked) {
  std::vector<std::size_t> columns;
  std::vector<bool> is_listed(encoder.columns().size());
  const auto add = [&](const ml::CrossKey& key) {
    const auto column = static_cast<std::size_t>(
        std::ranges::upper_bound(encoder.offsets(), key.position) - encoder.offsets().begin() - 1);
    if (!is_listed[column]) {
      is_listed[column] = true;
      columns.push_back(column);
    }
  };
  if (keys.periods) {
    add(*keys.periods);
  }
  for (const std::size_t key : ranked) {
    add(keys.described[key].key);
  }
  return columns;
}

/// Returns the proposal that is nearly the first target, up to its scale. The search can miss it,
/// because the effects of its operands alone add up to a sum or a difference.
std::optional<table::DerivedColumn> find_copy_of_target(
    std::span<const table::DerivedColumn> proposals, const Planning& planning, model::Rows rows) {
  constexpr std::size_t kRowsMax = 500;
  rows = rows | std::views::stride(1 + rows.size() / kRowsMax) | std::ranges::to<model::Rows>();
  const ml::Shard truth = planning.signature.ground_truth(planning.sample(), rows);
  if (truth.target_count == 0) {
    return std::nullopt;
  }
  const auto targets = truth.targets | std::views::stride(truth.target_count) |
                       std::ranges::to<std::vector<double>>();
  DerivedSample sample(planning.signature.encoder, planning.sample(), rows);
  std::optional<table::DerivedColumn> best;
  double correlation_min = 0.99;
  for (const table::DerivedColumn& proposal : proposals) {
    if (const double correlation = std::abs(sampled_correlation(sample.values(proposal), targets));
        correlation > correlation_min) {
      correlation_min = correlation;
      best = proposal;
    }
  }
  return best;
}

/// Returns the index of the first column that reveals the label, unless a feature does so alone.
std::optional<std::size_t> find_derived_leak(const Planning& planning,
                                             std::span<const table::DerivedColumn> columns) {
  if (columns.empty() || planning.schema.suspects_leak) {
    return std::nullopt;
  }
  const std::vector<std::size_t> leaking = table::find_leaking_values(
      planning.sample(), planning.schema, columns.size(), [&](std::size_t n, auto rows) {
        std::vector<double> values =
            DerivedSample(planning.signature.encoder, planning.sample(), rows).values(columns[n]);
        std::ranges::replace_if(values, [](double value) { return std::isinf(value); }, NAN);
        return values;
      });
  return leaking.empty() ? std::nullopt : std::optional(leaking.front());
}

void warn_of_derived_leak(Planning& planning, const table::DerivedColumn& column) {
  const std::vector<table::EncodedColumn>& columns = planning.signature.encoder.columns();
  std::vector operands = {columns[column.left].name};
  if (column.means.empty()) {
    operands.push_back(columns[column.right].name);
  }
  planning.schema.suspects_leak = true;
  planning.warn({.code = "target_leakage",
                 .column = operands.front(),
                 .message = formats::in_quotes(table::derived_name(column, columns)) +
                            " alone predicts the label almost perfectly (possible leakage)",
                 .remedy = {"ignore",
                            join_list(operands),
                            "if these values are not available at prediction time, use {}"}});
}

/// Returns the share of the residual variance that a derived column must explain. It is higher
/// where validation cannot compare networks with and without the column.
double least_derived_gain(const Planning& planning, const DataShape& shape) {
  if (ml::has_classes(shape.objective) && shape.rows < kRowsOfTinyTable) {
    return 0.5;  // Any number that sharpens a boundary between the classes explains a part.
  }
  return planning.options.effort == Effort::kFast ? 0.05 : 0.005;
}

struct DerivedSearch {
  std::vector<table::DerivedColumn> proposals;
  std::vector<table::DerivedColumn> kept;
};

/// `rows` are those of `sample`, and form these `groups`.
DerivedSearch search_derived(const Planning& planning,
                             const model::Rows& rows,
                             const RowGroups& groups,
                             const DataShape& shape,
                             DerivedSample& sample) {
  const table::Schema& schema = planning.schema;
  const std::string time = schema.time ? schema.columns[*schema.time].name : "";
  const SampleKeys keys =
      sample_keys(sample.encoder(), planning.sample(), rows, time, true, monotone_positions(shape));
  if (keys.searched.empty() || (schema.time && !keys.periods)) {
    return {};
  }
  std::vector<ml::LabelColumn> scales;
  const std::vector<float> labels =
      search_labels(planning.signature.ground_truth(planning.sample(), rows),
                    shape,
                    std::vector<double>(rows.size(), 1),
                    scales);
  const bool is_fast = planning.options.effort == Effort::kFast;
  DerivedSearch search;
  const auto propose = [&](std::span<const std::size_t> ranked) {
    search.proposals = propose_derived(
        sample, ranked_columns(sample.encoder(), keys, ranked), is_fast ? 10 : 20, time);
    return ml::Proposals{search.proposals.size(),
                         [&](std::size_t n) { return sample.values(search.proposals[n]); }};
  };
  for (const std::size_t proposal :
       ml::search_numbers(keys.searched,
                          {labels, search_halves(groups, keys, rows.size()), 1},
                          {.crosses_max = kDerivedColumnsMax,
                           .gain_min = least_derived_gain(planning, shape),
                           .stop = planning.options.stop},
                          propose)) {
    search.kept.push_back(search.proposals[proposal]);
  }
  return search;
}

/// Encodes `columns` like the table's numbers in `sample`, and gives them to the encoder.
void add_derived(Planning& planning,
                 std::vector<table::DerivedColumn> columns,
                 DerivedSample& sample,
                 DataShape& shape) {
  const table::EncoderOptions options = encoder_options(planning.schema, planning.options, false);
  for (table::DerivedColumn& column : columns) {
    column.input = table::fitted_number(sample.values(column), options);
  }
  table::Encoder& encoder = planning.signature.encoder;
  encoder = table::Encoder(encoder.header(), encoder.columns(), true, std::move(columns));
  const std::vector<ml::InputField> fields = encoder.input_layout().fields;
  shape.derived_fields = fields.size() - shape.inputs.fields.size();
  shape.inputs.fields.append_range(std::span(fields).last(shape.derived_fields));
  shape.features = static_cast<std::uint32_t>(encoder.features());
}

}  // namespace

void plan_derived_columns(Planning& planning,
                          const model::Rows& all_rows,
                          const RowGroups& all_groups,
                          DataShape& shape) {
  constexpr std::size_t kCellsMax = 2'000'000;
  if (!has_table_columns(shape) || count_fields(shape.inputs, ml::InputEncoding::kNumber) == 0) {
    return;
  }
  const std::size_t rows_max = std::clamp<std::size_t>(
      kCellsMax / shape.columns, 2000, planning.options.effort == Effort::kFast ? 4096 : 32'768);
  const auto thinned = [&](const auto& values) {
    return values | std::views::stride(1 + all_rows.size() / rows_max) |
           std::ranges::to<std::vector>();
  };
  const model::Rows rows = thinned(all_rows);
  DerivedSample sample(planning.signature.encoder, planning.sample(), rows);
  DerivedSearch search;
  if (const std::optional<ModelRecipe>& recipe = planning.options.recipe) {
    search.kept = find_named_derived(recipe->derived, shape, sample);
  } else {
    RowGroups groups;
    groups.of_row = thinned(all_groups.of_row);
    search = search_derived(planning, rows, groups, shape, sample);
  }
  std::vector<table::DerivedColumn> suspects = search.kept;
  if (const auto copy = find_copy_of_target(search.proposals, planning, rows)) {
    suspects.insert(suspects.begin(), *copy);
  }
  if (const std::optional<std::size_t> leak = find_derived_leak(planning, suspects)) {
    warn_of_derived_leak(planning, suspects[*leak]);
    std::erase(search.kept, suspects[*leak]);
    search.kept.insert(search.kept.begin(), suspects[*leak]);
  }
  if (search.kept.empty()) {
    return;
  }
  const std::size_t count = search.kept.size();
  planning.note(
      {.code = "derived_columns",
       .message = fmt::format(
           "trying {} {}",
           count == 1 ? "a derived column:" : fmt::format("{} derived columns, such as", count),
           plain_line(table::derived_name(search.kept.front(), sample.encoder().columns())))});
  add_derived(planning, std::move(search.kept), sample, shape);
}

}  // namespace gradmill::pipeline
