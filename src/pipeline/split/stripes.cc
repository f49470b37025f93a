#include "pipeline/split/stripes.h"

#include <algorithm>
#include <cstring>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "model/signature.h"
#include "pipeline/encode/stored_shards.h"
#include "pipeline/encode/table_encoding.h"
#include "pipeline/profile/profile.h"
#include "table/date_text.h"
#include "table/profile/column_roles.h"

namespace gradmill::pipeline {
namespace {

/// Keeps a weight from underflowing.
float stored_weight(double weight) { return static_cast<float>(std::max(weight, 1e-30)); }

/// Returns an element of a shard's section, or `absent` if the shard lacks that section.
template <class T>
T section_value(std::string_view section, std::size_t row, T absent = {}) {
  if (!section.empty()) {
    std::memcpy(&absent, &section[row * sizeof(T)], sizeof(T));
  }
  return absent;
}

template <class T>
std::vector<T> gather_rows(const std::vector<T>& all,
                           std::size_t all_rows,
                           const model::Rows& rows) {
  const std::size_t width = all.size() / all_rows;
  std::vector<T> part(rows.size() * width);
  for (std::size_t n = 0; n < rows.size(); ++n) {
    std::copy_n(all.data() + rows[n] * width, width, part.data() + n * width);
  }
  return part;
}

ml::Shard stripe_of(const ml::Shard& all, const model::Rows& rows) {
  ml::Shard part = {.rows = static_cast<std::uint32_t>(rows.size()),
                    .features = all.features,
                    .target_count = all.target_count,
                    .values = gather_rows(std::get<std::vector<float>>(all.values), all.rows, rows),
                    .labels = gather_rows(all.labels, all.rows, rows),
                    .targets = gather_rows(all.targets, all.rows, rows),
                    .weights = gather_rows(all.weights, all.rows, rows),
                    .blocks = gather_rows(all.blocks, all.rows, rows)};
  part.classes = part.labels.empty() ? 0 : std::ranges::max(part.labels) + 1U;
  return part;
}

class PartitionEncoder {
 public:
  PartitionEncoder(PartitionRows& rows, const EncodingRule& rule)
      : table_(rows.table),
        origins_(rows.origins),
        rule_(rule),
        signature_{table::Encoder::from_text(rule.encoder), rule.labels} {}

  std::string encode(const std::stop_token& stop) {
    table_.format.date_format.clear();  // The encoder knows the format of each column.
    signature_.interpret_table(table_);
    rows_ = signature_.labelled_rows(table_);
    BinaryWriter writer;
    writer.write(std::uint64_t{table_.rows() - rows_.size()});
    remove_excluded_rows();
    const std::vector<double> times =
        rule_.time.empty() ? std::vector<double>(rows_.size())
                           : read_row_times(column(rule_.time), rule_.time_format, rows_);
    writer.write(parse_remaining_text());
    ml::Shard all = encode_labelled_rows(signature_, table_, rows_, stop);
    if (!rule_.weight.empty()) {
      const table::Cells& weights = column(rule_.weight).cells;
      for (const std::uint32_t row : rows_) {
        all.weights.push_back(stored_weight(weights[row].number() / rule_.largest_weight));
      }
    }
    const std::vector<model::Rows> stripes =
        rule_.placement ? place_rows(all, times)
                        : std::vector<model::Rows>{model::rows_from(0, all.rows)};
    table_ = {};
    for (const model::Rows& stripe : stripes) {
      writer.write(stripe.empty() ? "" : formats::encode_shard(stripe_of(all, stripe)));
    }
    return std::move(writer.bytes);
  }

 private:
  table::Column& column(const std::string& name) {
    return table_.columns[table::find_column(table_, name, "")];
  }
  table::Column& label() { return column(signature_.encoder.header().targets.front()); }

  void remove_excluded_rows() {
    const auto remove_if = [this](const table::Cells& cells, const auto& is_excluded) {
      std::erase_if(rows_, [&](std::uint32_t row) { return is_excluded(cells[row], row); });
    };
    remove_if(label().cells, [&](table::Cell cell, std::size_t) { return cell == rule_.total; });
    for (const auto& target : rule_.target_bounds) {
      remove_if(column(target.first).cells, [&](table::Cell cell, std::size_t) {
        return cell.number() < target.second[0] || cell.number() > target.second[1];
      });
    }
    if (!rule_.weight.empty()) {
      remove_if(column(rule_.weight).cells, [](table::Cell cell, std::size_t row) {
        if (!cell.is_number() || cell.number() < 0) {
          throw invalid_option(
              "sample_weight",
              fmt::format("the weight in row {} is not a non-negative number", row + 1));
        }
        return cell.number() == 0;
      });
    }
  }

  /// Converts dates to seconds, and other strings in numeric features to missing values.
  std::map<std::string, InvalidCells> parse_remaining_text() {
    std::map<std::string_view, const table::NumericInput*> inputs;
    for (const table::EncodedColumn& known : signature_.encoder.columns()) {
      inputs[known.name] = std::get_if<table::NumericInput>(&known.input);
    }
    std::map<std::string, InvalidCells> invalid;
    for (table::Column& feature : table_.columns) {
      const table::NumericInput* const input = inputs[feature.name];
      if (input == nullptr || feature.cells.without_numbers().size() == 0) {
        continue;
      }
      std::vector<table::Cell> meanings(feature.texts.size());
      for (std::uint32_t n = 0; n < meanings.size() && !input->date_format.empty(); ++n) {
        const auto seconds = table::parse_date_or_iso(feature.texts[n], input->date_format);
        meanings[n] = seconds ? table::Cell::of_number(*seconds) : table::Cell();
      }
      std::vector<table::Cell> cells(feature.cells.begin(), feature.cells.end());
      for (std::size_t row = 0; row < cells.size(); ++row) {
        const table::Cell cell = cells[row];
        cells[row] = cell.is_text() ? meanings[cell.text()] : cell;
        if (cell.is_text() && cells[row].is_missing() && ++invalid[feature.name].rows == 1) {
          invalid[feature.name].first =
              formats::in_quotes(feature.format_cell(cell)) + " in " + origins_.describe(row);
        }
      }
      feature.cells = table::Cells(cells);
    }
    return invalid;
  }

  /// Sets the blocks of the training rows, and returns the shuffled rows of each shard.
  std::vector<model::Rows> place_rows(ml::Shard& all, const std::vector<double>& times) {
    const RowPlacement& placement = rule_.placement.value();
    BinaryReader::require(placement.shards > 0 && placement.folds > 0);
    const std::vector<std::uint64_t> keys =
        row_keys(all, rule_.group.empty() ? nullptr : &column(rule_.group), rows_);
    std::vector<std::pair<std::uint64_t, std::uint32_t>> order(rows_.size());
    for (std::uint32_t n = 0; n < rows_.size(); ++n) {
      order[n] = {position_hash(origins_.rows[rows_[n]]), n};
      if (!all.labels.empty() && all.labels[n] == rule_.labels.size()) {
        throw invalid_input(Diagnostic{
            .code = "unknown_labels",
            .column = label().name,
            .message = fmt::format("the class {} in row {} is not in the sample of the table",
                                   formats::in_quotes(label().original_text(rows_[n])),
                                   rows_[n] + 1),
            .remedy = {"task",
                       "classification",
                       "name the label column, and use {} to find all classes"}});
      }
    }
    std::ranges::sort(order);
    std::vector<model::Rows> stripes(placement.shards);
    all.blocks.resize(rows_.size());
    for (const auto& [position, n] : order) {
      const RowPlacement::Place place = placement.place(keys[n], position, times[n]);
      all.blocks[n] = place.block;
      stripes[place.shard].push_back(n);
    }
    return stripes;
  }

  table::Table& table_;
  const RowOrigins& origins_;
  const EncodingRule& rule_;
  const model::Signature signature_;
  model::Rows rows_;
};

}  // namespace

std::string encode_partition(PartitionRows rows,
                             const EncodingRule& rule,
                             const std::stop_token& stop) {
  try {
    return PartitionEncoder(rows, rule).encode(stop);
  } catch (const Error& error) {
    throw Error(error.code(), rows.origins.locate(error.diagnostic()));
  }
}

void Stripes::add(std::string_view encoded) {
  BinaryReader reader{encoded};
  unlabelled += reader.next<std::uint64_t>();
  for (const auto& [column, cells] : reader.next<std::map<std::string, InvalidCells>>()) {
    invalid.try_emplace(column, InvalidCells{0, cells.first}).first->second.rows += cells.rows;
  }
  for (std::uint64_t shard = 0; !reader.rest.empty(); ++shard) {
    if (const std::string_view stripe = reader.take(reader.next<std::uint64_t>());
        !stripe.empty()) {
      by_shard[shard].push_back(formats::view_shard(stripe));
    }
  }
}

std::vector<double> class_totals(const Stripes& stripes, std::size_t classes, bool is_weighted) {
  std::vector<double> totals(classes);
  for (const auto& [shard, parts] : stripes.by_shard) {
    for (const formats::ShardView& part : parts) {
      for (std::size_t row = 0; row < part.rows && classes > 0; ++row) {
        totals.at(section_value<std::uint16_t>(part.labels, row)) +=
            is_weighted ? section_value(part.weights, row, 1.0F) : 1.0F;
      }
    }
  }
  return totals;
}

Blob join_stripes(std::vector<formats::ShardView> stripes, std::span<const double> class_factors) {
  constexpr std::size_t kSlices = 256;
  std::vector<std::vector<float>> weights(class_factors.empty() ? 0 : stripes.size());
  for (std::size_t n = 0; n < weights.size(); ++n) {
    formats::ShardView& stripe = stripes[n];
    for (std::size_t row = 0; row < stripe.rows; ++row) {
      weights[n].push_back(
          stored_weight(section_value(stripe.weights, row, 1.0F) *
                        class_factors[section_value<std::uint16_t>(stripe.labels, row)]));
    }
    stripe.weights = {reinterpret_cast<const char*>(weights[n].data()),
                      stripe.rows * sizeof(float)};
  }
  std::vector<formats::ShardView> slices;
  for (std::size_t n = 0; n < kSlices; ++n) {
    for (const formats::ShardView& stripe : stripes) {
      const std::size_t first = n * stripe.rows / kSlices;
      if (const std::size_t end = (n + 1) * stripe.rows / kSlices; end > first) {
        slices.push_back(formats::slice_shard(stripe, first, end - first));
      }
    }
  }
  return store_joined_shard(slices);
}

}  // namespace gradmill::pipeline
