#include "model/monitoring/training_profile.h"

#include <algorithm>

#include "base/json_codec.h"
#include "model/monitoring/input_counts.h"
#include "table/profile/value_counts.h"

namespace gradmill::model {
namespace {

/// The JSON form of a TrainingProfile.
struct StoredProfile {
  struct Column {
    ColumnProfile usual;
    InputCounts::Column counts{};
  };
  std::uint64_t rows = 0;
  std::vector<Column> columns;
  std::vector<std::uint64_t> classes;
};

auto as_tuple(MaybeConst<StoredProfile::Column> auto& column) {
  auto& usual = column.usual;
  return std::tuple_cat(
      std::tie(usual.minimum, usual.maximum, usual.small, usual.large, usual.unseen),
      std::apply([](auto&... count) { return std::tie(count...); }, column.counts));
}

void visit_fields(MaybeConst<StoredProfile> auto& profile, const auto& field) {
  field("rows", profile.rows);
  field("columns", profile.columns);
  field("classes", profile.classes);
}

/// Returns the encoding of a numeric column, or null for other columns, including dates.
const table::NumericInput* measurement_input(const table::EncodedColumn& known) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  return number != nullptr && number->date_format.empty() ? number : nullptr;
}

ColumnProfile profile_numbers(std::span<const table::Cell> cells) {
  ColumnProfile usual = {.minimum = HUGE_VAL, .maximum = -HUGE_VAL};
  std::vector<double> sizes;
  for (const table::Cell cell : cells) {
    if (cell.is_number()) {
      const double x = cell.number() + 0.0;  // Otherwise, row order would choose between 0 and -0.
      usual.minimum = std::min(usual.minimum, x);
      usual.maximum = std::max(usual.maximum, x);
      if (x != 0) {
        sizes.push_back(std::abs(x));
      }
    }
  }
  if (!sizes.empty()) {
    const auto tail_end = sizes.begin() + std::ssize(sizes) / 100 + 1;
    std::partial_sort(sizes.begin(), tail_end, sizes.end());
    usual.small = *std::prev(tail_end);
    std::partial_sort(sizes.begin(), tail_end, sizes.end(), std::greater());
    usual.large = *std::prev(tail_end);
  }
  return usual.has_range() ? usual : ColumnProfile();
}

StoredProfile::Column profile_categories(const table::Column& column,
                                         const table::EncodedColumn& known) {
  const table::ValueCounts values = table::count_values(column);
  StoredProfile::Column profile;
  profile.counts[InputCounts::kMissing] = values.missing;
  for (const auto& [value, rows] : values.values) {
    count_value(value, column.texts, known, profile.usual, profile.counts, rows);
  }
  const auto singletons = std::ranges::count(values.values, 1U, &table::ValueCount::rows);
  profile.usual.unseen = static_cast<double>(singletons) / static_cast<double>(column.cells.size());
  return profile;
}

StoredProfile::Column profile_feature(const table::Column& column,
                                      const Rows& rows,
                                      const table::EncodedColumn& known,
                                      bool is_time) {
  if (std::holds_alternative<table::CategoricalInput>(known.input)) {
    return profile_categories(column.part(rows), known);
  }
  std::vector<table::Cell> cells(rows.size());
  std::ranges::transform(rows, cells.begin(), [&](auto row) { return column.cells[row]; });
  StoredProfile::Column profile;
  if (measurement_input(known) != nullptr && !is_time) {
    profile.usual = profile_numbers(cells);
  }
  for (const table::Cell cell : cells) {
    count_value(cell, column.texts, known, profile.usual, profile.counts);
  }
  return profile;
}

std::size_t profiled_class_count(const Signature& signature) {
  return signature.labels.size() + signature.encoder.header().target_classes.size();
}

std::vector<std::uint64_t> count_training_classes(const Signature& signature,
                                                  const table::Table& table,
                                                  std::span<const std::uint32_t> rows) {
  std::vector<std::uint64_t> classes(profiled_class_count(signature));
  const ml::Shard truth = classes.empty() ? ml::Shard() : signature.ground_truth(table, rows);
  for (const std::uint16_t label : truth.labels) {
    if (label < classes.size()) {
      ++classes[label];
    }
  }
  for (std::size_t n = 0; n < truth.targets.size(); ++n) {
    classes[n % classes.size()] += truth.targets[n] > 0 ? 1U : 0U;
  }
  return classes;
}

/// Returns what an encoder knows: its outer bin edges are the training range.
ColumnProfile profile_from_encoding(const table::EncodedColumn& known) {
  const table::NumericInput* const number = measurement_input(known);
  if (number == nullptr || number->edges.empty()) {
    return {};
  }
  return {number->edges.front(), number->edges.back()};
}

StoredProfile parse_stored_profile(std::string_view text) try {
  constexpr std::size_t kBytesMax = 1U << 20U;  // Bounds the memory for an untrusted file.
  return text.empty() ? StoredProfile() : decode_json<StoredProfile>(text.substr(0, kBytesMax));
} catch (const Error&) {
  return {};  // Predictions do not depend on the profile.
}

}  // namespace

TrainingProfile TrainingProfile::fitted(const Signature& signature,
                                        const table::Table& table,
                                        std::span<const std::uint32_t> rows,
                                        const std::string& time) {
  TrainingProfile profile = {{}, {rows.size()}, count_training_classes(signature, table, rows)};
  Rows ascending(rows.begin(), rows.end());  // Lets every column be read sequentially.
  std::ranges::sort(ascending);
  for (const table::Column* const column : monitored_columns(signature.encoder, table)) {
    const table::EncodedColumn& known = signature.encoder.columns()[profile.columns.size()];
    const auto [usual, counts] = profile_feature(*column, ascending, known, known.name == time);
    profile.counts.columns.push_back(counts);
    profile.columns.push_back(usual);
  }
  return profile;
}

std::string TrainingProfile::text() const {
  StoredProfile stored = {counts.rows, {}, classes};
  for (std::size_t k = 0; k < columns.size(); ++k) {
    stored.columns.push_back({columns[k], counts.columns[k]});
  }
  return encode_json(stored);
}

TrainingProfile TrainingProfile::from_text(std::string_view text, const Signature& signature) {
  const std::vector<table::EncodedColumn>& known = signature.encoder.columns();
  const std::size_t width = signature.takes_items() ? 0 : std::min(known.size(), kMonitoredMax);
  StoredProfile stored = parse_stored_profile(text);
  if (stored.columns.size() != width || stored.classes.size() != profiled_class_count(signature)) {
    stored = {};
    for (const table::EncodedColumn& column : std::span(known).first(width)) {
      stored.columns.push_back({profile_from_encoding(column)});
    }
  }
  TrainingProfile profile = {{}, {stored.rows}, std::move(stored.classes)};
  for (const StoredProfile::Column& column : stored.columns) {
    profile.columns.push_back(column.usual);
    profile.counts.columns.push_back(column.counts);
  }
  return profile;
}

}  // namespace gradmill::model
