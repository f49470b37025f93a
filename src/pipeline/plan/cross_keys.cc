#include "pipeline/plan/cross_keys.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

#include "ml/numerics/bin_thresholds.h"
#include "table/date_text.h"

namespace gradmill::pipeline {
namespace {

/// The values of ml::SearchKey::stage.
enum KeyStage : std::uint32_t { kCoarse, kFine, kExact };

struct DatePart {
  double period;
  std::uint32_t levels;
  const char* name;
};

constexpr double kDaySeconds = 86'400;
constexpr std::array<DatePart, 5> kDateParts = {{{kDaySeconds, 6, "4 hours"},
                                                 {kDaySeconds, 24, "hour"},
                                                 {kDaySeconds, 96, "quarter-hour"},
                                                 {7 * kDaySeconds, 7, "weekday"},
                                                 {365.2425 * kDaySeconds, 12, "month"}}};

/// Makes the keys of one column after another.
class KeyMaker {
 public:
  /// `values` has the compact rows of the columns that will be added.
  KeyMaker(std::vector<float> values, std::size_t rows) : values_(std::move(values)), rows_(rows) {}

  /// The column starts at `position` in a model's rows, and at `sampled` in `values`.
  void add_column(const table::EncodedColumn& column,
                  std::size_t position,
                  std::size_t sampled,
                  bool is_time) {
    position_ = static_cast<std::uint32_t>(position);
    sampled_ = sampled;
    ++source_;
    if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
      if (is_time) {
        add_periods();
      } else {
        const std::size_t first = keys_.described.size();
        add_number(column.name, *number);
        if (table::has_year(number->date_format)) {
          for (DescribedKey& key : std::span(keys_.described).subspan(first)) {
            key.date_column = column.name;
          }
        }
      }
      add_date_parts(column.name, *number);
      return;
    }
    const ml::InputField field = table::compact_fields(column).front();
    if (field.encoding == ml::InputEncoding::kDense) {
      add({ml::KeyKind::kBins, 0, 3, {-0.5F, 0.5F}}, column.name, kCoarse);
    } else {
      add({ml::KeyKind::kId, 0, field.vocabulary + 1},
          column.name,
          kCoarse,
          field.encoding == ml::InputEncoding::kEmbedding ? KeyRole::kCategory : KeyRole::kCrossed);
    }
  }

  [[nodiscard]] SampleKeys finish() { return std::move(keys_); }

 private:
  [[nodiscard]] const float* row_at(std::size_t row) const {
    return &values_[row * (values_.size() / rows_) + sampled_];
  }

  [[nodiscard]] std::vector<std::uint32_t> levels_of(const ml::CrossKey& key) const {
    std::vector<std::uint32_t> levels(rows_);
    for (std::size_t row = 0; row < rows_; ++row) {
      levels[row] = key.level_of(row_at(row));
    }
    return levels;
  }

  /// The position of `key` is relative to the column.
  void add(ml::CrossKey key, std::string name, KeyStage stage, KeyRole role = KeyRole::kCrossed) {
    constexpr std::uint32_t kFewLevels = 6;
    ml::KeyLevels levels = {levels_of(key), key.levels};
    if (role != KeyRole::kCategory &&
        std::ranges::adjacent_find(levels.of_row, std::not_equal_to()) == levels.of_row.end()) {
      return;
    }
    keys_.searched.push_back({std::move(levels),
                              source_,
                              stage,
                              key.kind != ml::KeyKind::kBins && key.levels > kFewLevels});
    key.position += position_;
    keys_.described.push_back({std::move(key), std::move(name), role});
  }

  /// Returns some of the column's numbers in ascending order.
  [[nodiscard]] std::vector<float> sorted_numbers() const {
    std::vector<float> numbers;
    for (std::size_t row = 0; row < rows_; row += 1 + rows_ / 32'768) {
      numbers.push_back(*row_at(row));
    }
    std::ranges::sort(numbers);
    return numbers;
  }

  [[nodiscard]] static ml::CrossKey bins_of(std::span<const float> sorted, std::size_t bins) {
    std::vector<float> thresholds = ml::bin_thresholds(sorted, bins);
    return {ml::KeyKind::kBins,
            0,
            static_cast<std::uint32_t>(thresholds.size() + 1),
            std::move(thresholds)};
  }

  void add_periods() {
    constexpr std::size_t kPeriods = 32;
    keys_.periods = bins_of(sorted_numbers(), kPeriods);
    keys_.period_of_row = levels_of(*keys_.periods);
    keys_.periods->position = position_;
  }

  void add_number(const std::string& name, const table::NumericInput& input) {
    constexpr std::size_t kFewValues = 17;
    constexpr std::size_t kCoarseBins = 8;
    constexpr std::size_t kFineBins = 64;
    const std::vector<float> sorted = sorted_numbers();
    const std::size_t values = bins_of(sorted, 2 * kFineBins).levels;
    if (values > kFewValues) {
      add(bins_of(sorted, kCoarseBins), fmt::format("{} ({} bins)", name, kCoarseBins), kCoarse);
    }
    if (values > kFineBins || (values > kFewValues && !input.codes.empty())) {
      const std::size_t bins = values > kFineBins ? kFineBins : 2 * kCoarseBins;
      add(bins_of(sorted, bins), fmt::format("{} ({} bins)", name, bins), kFine);
    } else {
      add(bins_of(sorted, kFineBins), name, values > kFewValues ? kFine : kCoarse);
    }
    if (!input.codes.empty()) {
      add({ml::KeyKind::kId, 1, static_cast<std::uint32_t>(input.codes.size() + 1)},
          input.date_format.empty() ? name : name + " (date)",
          kExact,
          KeyRole::kCode);
    }
  }

  void add_date_parts(const std::string& name, const table::NumericInput& input) {
    // The waves follow the number, its code and its missing-value indicator.
    std::uint32_t wave =
        1U + (input.codes.empty() ? 0U : 1U) + (input.has_missing_indicator ? 1U : 0U);
    for (const double period : input.periods) {
      ++source_;
      for (const DatePart& part : kDateParts) {
        if (part.period == period) {
          add({ml::KeyKind::kPhase, wave, part.levels},
              fmt::format("{} ({})", name, part.name),
              kCoarse);
        }
      }
      wave += 2;
    }
  }

  std::vector<float> values_;
  std::size_t rows_;
  std::uint32_t position_ = 0;
  std::size_t sampled_ = 0;
  std::uint32_t source_ = 0;
  SampleKeys keys_;
};

bool has_many_ids(const table::EncodedColumn& column) {
  return std::ranges::any_of(table::compact_fields(column), [](const ml::InputField& field) {
    return field.encoding == ml::InputEncoding::kEmbedding ||
           field.encoding == ml::InputEncoding::kCode;
  });
}

}  // namespace

SampleKeys sample_keys(const table::Encoder& encoder,
                       const table::Table& sample,
                       std::span<const std::uint32_t> rows,
                       const std::string& time,
                       bool for_crosses,
                       std::span<const std::size_t> monotone) {
  std::vector<table::EncodedColumn> columns;
  std::vector<std::size_t> positions;
  for (std::size_t n = 0; n < encoder.columns().size(); ++n) {
    if (const table::EncodedColumn& column = encoder.columns()[n];
        !std::holds_alternative<table::NgramInput>(column.input) &&
        (column.name == time || ((for_crosses || has_many_ids(column)) &&
                                 !std::ranges::contains(monotone, encoder.offsets()[n])))) {
      columns.push_back(column);
      positions.push_back(encoder.offsets()[n]);
    }
  }
  if (columns.empty()) {
    return {};
  }
  const table::Encoder keyed(encoder.header(), std::move(columns), /*is_compact=*/true);
  KeyMaker maker(keyed.encode(sample, rows), rows.size());
  for (std::size_t n = 0; n < positions.size(); ++n) {
    const table::EncodedColumn& column = keyed.columns()[n];
    maker.add_column(column, positions[n], keyed.offsets()[n], column.name == time);
  }
  return maker.finish();
}

}  // namespace gradmill::pipeline
