#include "model/training_profile.h"

#include <algorithm>
#include <tuple>

#include "base/json_codec.h"
#include "ml/numerics/bin_thresholds.h"
#include "model/input_counts.h"
#include "table/profile/value_counts.h"

namespace gradmill::model {
namespace {

/// The JSON form of a TrainingProfile.
struct StoredProfile {
  struct Column {
    ColumnProfile usual;
    std::vector<std::uint64_t> counts{};  ///< By InputCounts::Kind.
    bool lists_frequent = true;           ///< False in formats 6 and 7.

    [[nodiscard]] InputCounts::Column histogram() const {
      InputCounts::Column all{};
      std::copy_n(counts.begin(), std::min(counts.size(), all.size()), all.begin());
      return all;
    }
  };
  std::uint64_t rows = 0;
  std::vector<Column> histograms;
  std::vector<std::uint64_t> classes;
  /// Replaces `histograms` in version 0.3: the minimum, the maximum, two further bounds, the unseen
  /// share, and the counts of the kinds before InputCounts::kFirstBin.
  std::vector<std::vector<double>> columns{};
};

nlohmann::json write_json(const StoredProfile::Column& column) {
  const ColumnProfile& usual = column.usual;
  return {JsonMapping::write(usual.minimum),
          JsonMapping::write(usual.maximum),
          usual.unseen,
          usual.edges,
          usual.categories,
          column.counts,
          usual.frequent};
}

void read_json(const nlohmann::json& source, StoredProfile::Column& column) {
  ColumnProfile& usual = column.usual;
  JsonMapping::read(source.at(0), usual.minimum);
  JsonMapping::read(source.at(1), usual.maximum);
  source.at(2).get_to(usual.unseen);
  source.at(3).get_to(usual.edges);
  JsonMapping::read(source.at(4), usual.categories);
  JsonMapping::read(source.at(5), column.counts);
  column.lists_frequent = source.size() > 6;
  if (column.lists_frequent) {
    JsonMapping::read(source.at(6), usual.frequent);
  }
  JsonMapping::require_valid(
      std::max(usual.edges.size(), usual.categories.size()) <= ColumnProfile::kLastBin, "profile");
}

void visit_fields(MaybeConst<StoredProfile> auto& profile, const auto& field) {
  field("rows", profile.rows);
  field("histograms", profile.histograms);
  field("classes", profile.classes);
  field("columns", profile.columns);
}

/// Returns the encoding of a numeric column, or null for other columns, including dates.
const table::NumericInput* measurement_input(const table::EncodedColumn& known) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  return number != nullptr && number->date_format.empty() ? number : nullptr;
}

ColumnProfile profile_numbers(std::span<const table::Cell> cells) {
  constexpr std::size_t kSortedMax = 2048;
  ColumnProfile usual = {.minimum = HUGE_VAL, .maximum = -HUGE_VAL};
  std::vector<float> sample;
  for (std::size_t n = 0; n < cells.size(); ++n) {
    if (cells[n].is_number()) {
      const double x =
          cells[n].number() + 0.0;  // Otherwise, row order would choose between 0 and -0.
      usual.minimum = std::min(usual.minimum, x);
      usual.maximum = std::max(usual.maximum, x);
      if (n % (1 + cells.size() / kSortedMax) == 0 && std::abs(x) < 1e38) {
        sample.push_back(static_cast<float>(x));
      }
    }
  }
  std::ranges::sort(sample);
  usual.edges = ml::bin_thresholds(sample, InputCounts::kBins);
  return usual.has_range() ? usual : ColumnProfile();
}

/// Returns the indices with the most `rows`, which get bins of their own.
std::vector<std::uint32_t> most_frequent_indices(std::span<const std::uint64_t> rows) {
  Rows indices = rows_from(0, rows.size());
  std::ranges::stable_sort(
      indices, std::greater(), [&](std::uint32_t index) { return rows[index]; });
  indices.resize(indices.size() <= ColumnProfile::kLastBin ? indices.size()
                                                           : InputCounts::kBins / 2);
  return indices;
}

/// Returns ColumnProfile::frequent, given the `rows` of each category among `total` rows.
std::vector<std::uint32_t> frequent_categories(std::span<const std::uint64_t> rows,
                                               std::uint64_t total) {
  constexpr double kRowsMin = 5;
  constexpr std::size_t kListedMax = 100;
  const double least = std::max(kRowsMin, std::sqrt(static_cast<double>(total)));
  Rows indices = rows_from(0, rows.size());
  std::erase_if(indices,
                [&](std::uint32_t index) { return static_cast<double>(rows[index]) < least; });
  std::ranges::stable_sort(
      indices, std::greater(), [&](std::uint32_t index) { return rows[index]; });
  indices.resize(std::min(indices.size(), kListedMax));
  std::ranges::sort(indices);
  return indices;
}

/// Derives ColumnProfile::frequent from the categories that have bins of their own.
void find_frequent_bins(StoredProfile::Column& column, std::size_t values, std::uint64_t total) {
  std::vector<std::uint64_t> rows(values);
  for (const std::uint32_t index : column.usual.categories) {
    if (index < values) {
      rows[index] = column.histogram()[column.usual.kind_of_category(index)];
    }
  }
  column.usual.frequent = frequent_categories(rows, total);
}

void profile_categories(const table::Column& column,
                        const table::CategoricalInput& input,
                        ColumnProfile& usual,
                        InputCounts::Column& counts) {
  const table::ValueCounts values = table::count_values(column);
  std::vector<std::uint64_t> known(input.values.size());
  for (const auto& [value, rows] : values.values) {
    const std::optional<std::size_t> index = input.find(column.format_cell(value));
    (index ? known[*index] : counts[InputCounts::kUnknown]) += rows;
  }
  usual.categories = most_frequent_indices(known);
  usual.frequent = frequent_categories(known, column.cells.size());
  for (std::size_t index = 0; index < known.size(); ++index) {
    counts[usual.kind_of_category(index)] += known[index];
  }
  counts[InputCounts::kMissing] = values.missing;
  const auto singletons = std::ranges::count(values.values, 1U, &table::ValueCount::rows);
  usual.unseen = static_cast<double>(singletons) / static_cast<double>(column.cells.size());
}

/// Sets the names by which warnings refer to a column and its categories. Returns false if the
/// profile does not fit these `values`. Without a `name`, the values are classes.
bool name_profile(const std::string& name,
                  std::span<const std::string> values,
                  ColumnProfile& usual) {
  usual.name = name;
  for (const std::uint32_t index : usual.categories) {
    if (index >= values.size()) {
      return false;
    }
    const bool is_named = name.empty() || std::ranges::contains(usual.frequent, index);
    usual.category_names.push_back(is_named ? values[index] : "");
  }
  return std::ranges::all_of(usual.frequent,
                             [&](std::uint32_t index) { return index < values.size(); });
}

std::span<const std::string> categories_of(const table::EncodedColumn& known) {
  const auto* const input = std::get_if<table::CategoricalInput>(&known.input);
  return input == nullptr ? std::span<const std::string>() : input->values;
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

template <class Stored>
Stored parse_stored(std::string_view text) try {
  constexpr std::size_t kBytesMax = 1U << 20U;  // Bounds the memory for an untrusted file.
  return text.empty() ? Stored() : decode_json<Stored>(text.substr(0, kBytesMax));
} catch (const Error&) {
  return {};  // Predictions do not depend on the profile.
}

/// Converts a column of version 0.3, whose usual values all share one bin.
StoredProfile::Column upgraded_column(std::vector<double> fields, std::uint64_t rows) {
  constexpr std::size_t kFirstCount = 5;
  fields.resize(kFirstCount + InputCounts::kFirstBin);
  StoredProfile::Column column = {
      {.minimum = fields[0], .maximum = fields[1], .unseen = fields[4]}};
  for (const double count : std::span(fields).subspan(kFirstCount)) {
    rows -= column.counts.emplace_back(
        count > 0 && count < 1e18 ? std::min(rows, static_cast<std::uint64_t>(count)) : 0);
  }
  column.counts.push_back(rows);
  return column;
}

}  // namespace

std::pair<double, double> coarse_range(double minimum, double maximum) {
  const double exponent = std::floor(std::log10(maximum - minimum)) - 1;
  if (!(std::abs(exponent) < 300)) {  // The range is a single value, unknown or infinite.
    return {minimum, maximum};
  }
  // Dividing by a power of ten gives the shortest decimals, and multiplying by 0.1 does not.
  const double power = std::pow(10.0, std::abs(exponent));
  const auto in_steps = [&](double value) { return exponent < 0 ? value * power : value / power; };
  const auto value_of = [&](double steps) { return exponent < 0 ? steps / power : steps * power; };
  const double low = std::round(in_steps(minimum));
  const double high = std::round(in_steps(maximum));
  return {value_of(value_of(low) > minimum ? low - 1 : low) + 0.0,
          value_of(value_of(high) < maximum ? high + 1 : high) + 0.0};
}

TrainingProfile TrainingProfile::fitted(const Signature& signature,
                                        const table::Table& table,
                                        std::span<const std::uint32_t> rows,
                                        const std::string& time) {
  TrainingProfile profile = {{}, {rows.size()}, count_training_classes(signature, table, rows)};
  Rows ascending(rows.begin(), rows.end());  // Lets a column be read sequentially.
  std::ranges::sort(ascending);
  std::vector<table::Cell> all;
  std::vector<table::Cell> cells(rows.size());
  for (const table::Column* const column : monitored_columns(signature.encoder, table)) {
    const table::EncodedColumn& known = signature.encoder.columns()[profile.columns.size()];
    ColumnProfile& usual = profile.columns.emplace_back();
    InputCounts::Column& counts = profile.counts.columns.emplace_back();
    if (const auto* const input = std::get_if<table::CategoricalInput>(&known.input)) {
      profile_categories(column->part(ascending), *input, usual, counts);
    } else {
      all.assign(column->cells.begin(), column->cells.end());
      std::ranges::transform(rows, cells.begin(), [&](std::uint32_t row) { return all[row]; });
      if (measurement_input(known) != nullptr && known.name != time) {
        usual = profile_numbers(cells);
      }
      for (const table::Cell cell : cells) {
        ++counts[kind_of_value(cell, column->texts, known, usual)];
      }
    }
    name_profile(known.name, categories_of(known), usual);
  }
  return profile;
}

std::string TrainingProfile::text() const {
  StoredProfile stored = {counts.rows, {}, classes};
  for (std::size_t k = 0; k < columns.size(); ++k) {
    stored.histograms.push_back({columns[k], {counts.columns[k].begin(), counts.columns[k].end()}});
  }
  return encode_json(stored);
}

TrainingProfile TrainingProfile::from_text(std::string_view text, const Signature& signature) {
  const std::vector<table::EncodedColumn>& known = signature.encoder.columns();
  const std::size_t width = signature.takes_items() ? 0 : std::min(known.size(), kMonitoredMax);
  auto stored = parse_stored<StoredProfile>(text);
  for (const std::vector<double>& fields : stored.columns) {
    stored.histograms.push_back(upgraded_column(fields, stored.rows));
  }
  if (stored.histograms.size() != width ||
      stored.classes.size() != profiled_class_count(signature)) {
    stored = {0, std::vector<StoredProfile::Column>(width), {}};
  }
  TrainingProfile profile = {{}, {stored.rows}, std::move(stored.classes)};
  for (std::size_t k = 0; k < width; ++k) {
    if (!stored.histograms[k].lists_frequent) {
      find_frequent_bins(stored.histograms[k], categories_of(known[k]).size(), stored.rows);
    }
    profile.counts.columns.push_back(stored.histograms[k].histogram());
    if (!name_profile(known[k].name,
                      categories_of(known[k]),
                      profile.columns.emplace_back(std::move(stored.histograms[k].usual)))) {
      return from_text("", signature);
    }
  }
  return profile;
}

TrainingProfile TrainingProfile::of(const formats::ModelFile& model, const Signature& signature) {
  TrainingProfile profile = from_text(model.metadata_value("training_profile"), signature);
  for (ColumnProfile& usual : profile.columns) {
    std::tie(usual.minimum, usual.maximum) = coarse_range(usual.minimum, usual.maximum);
  }
  auto predicted = parse_stored<StoredProfile::Column>(model.metadata_value(kPredictionProfileKey));
  if (name_profile("", signature.labels, predicted.usual)) {
    profile.predictions = predicted.histogram();
    profile.prediction = std::move(predicted.usual);
  }
  return profile;
}

std::string class_profile_text(std::span<const std::uint64_t> rows) {
  StoredProfile::Column column = {{.categories = most_frequent_indices(rows)},
                                  std::vector<std::uint64_t>(InputCounts::kKinds)};
  for (std::size_t index = 0; index < rows.size(); ++index) {
    column.counts[column.usual.kind_of_category(index)] += rows[index];
  }
  return encode_json(column);
}

std::string value_profile_text(std::span<const float> edges, std::span<const std::uint64_t> rows) {
  StoredProfile::Column column = {{.edges = {edges.begin(), edges.end()}},
                                  std::vector<std::uint64_t>(InputCounts::kFirstBin)};
  column.counts.append_range(rows);
  return encode_json(column);
}

}  // namespace gradmill::model
