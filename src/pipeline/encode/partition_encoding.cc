#include "pipeline/encode/partition_encoding.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/sample_weights.h"
#include "table/profile/column_roles.h"
#include "table/text_input.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<InvalidCells> auto& cells) { return std::tie(cells.rows, cells.first); }

namespace {

/// Returns the given `rows` of a row-major matrix with `all_rows` rows.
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

template <class T>
void keep_slice(std::vector<T>& all, PartitionSlice slice) {
  const std::size_t count = all.size();
  all.resize(count * (slice.slice + 1) / slice.slices);
  all.erase(all.begin(),
            all.begin() + static_cast<std::ptrdiff_t>(count * slice.slice / slice.slices));
}

class PartitionEncoder {
 public:
  PartitionEncoder(table::Table rows, const EncodingRule& rule)
      : table_(std::move(rows)),
        rule_(rule),
        signature_{table::Encoder::from_text(rule.encoder), rule.labels, {}, rule.text_columns} {}

  PartitionEncoding encode(PartitionSlice slice, bool weighs_classes, const std::stop_token& stop) {
    const std::uint64_t first_row = rule_.first_rows[slice.partition];
    interpret_cells();
    rows_ = signature_.labelled_rows(table_);
    BinaryWriter writer;
    writer.write(std::uint64_t{slice.slice == 0 ? table_.rows() - rows_.size() : 0});
    InvalidCells outliers;
    if (rule_.placement.hashed) {
      remove_excluded_rows();
      places_ = rule_.placement.place_by_hash(
          table_, rows_, [&](std::uint32_t row) { return first_row + row; });
      outliers = remove_validation_outliers();
    } else {
      take_listed_rows(first_row);
    }
    keep_slice(rows_, slice);
    keep_slice(places_, slice);
    const std::map<std::string, InvalidCells> invalid = parse_remaining_text();
    writer.write(slice.slice == 0 ? invalid : decltype(invalid)());
    writer.write(slice.slice == 0 ? outliers : InvalidCells());
    ml::Shard all = signature_.ground_truth(table_, rows_);
    check_classes(all);
    all.features =
        static_cast<std::uint32_t>(signature_.encoder.features() + rule_.text_columns.size());
    std::vector<std::string> texts;
    all.values = encode_features(texts, stop);
    writer.write(texts);
    for (std::size_t n = 0; n < rows_.size() && !rule_.weight.empty(); ++n) {
      all.weights.push_back(
          stored_weight(weights_.cells[rows_[n]].number() / rule_.largest_weight));
    }
    table_ = {};
    std::vector<std::string> stripes = make_stripes(all, writer);
    describe_training_rows(all, weighs_classes, writer);
    return {std::move(writer.bytes), std::move(stripes)};
  }

 private:
  table::Column& column(const std::string& name) {
    return table_.columns[table::find_column(table_, name, "")];
  }
  table::Column& label() { return column(signature_.encoder.header().targets.front()); }

  void interpret_cells() {
    if (rule_.has_appended_weights) {
      weights_ = std::move(table_.columns.back());
      table_.columns.pop_back();
    }
    table_.format.date_format.clear();  // The encoder knows the format of each column.
    const bool is_training = rule_.placement.training_shards > 0;
    signature_.interpret_table(table_, is_training);
    if (!rule_.weight.empty() && !rule_.has_appended_weights) {
      weights_ = column(rule_.weight);
    }
  }

  void take_listed_rows(std::uint64_t first_row) {
    const std::vector<ListedRow>& listed = rule_.placement.listed;
    rows_.clear();
    for (auto next = std::ranges::lower_bound(listed, first_row, {}, &ListedRow::row);
         next != listed.end() && next->row - first_row < table_.rows();
         ++next) {
      rows_.push_back(static_cast<std::uint32_t>(next->row - first_row));
      places_.push_back(next->place);
    }
  }

  void remove_excluded_rows() {
    const table::Cells& labels = label().cells;
    std::erase_if(rows_, [&](std::uint32_t row) { return labels[row] == rule_.total; });
    if (!rule_.weight.empty()) {
      std::erase_if(rows_,
                    [&](std::uint32_t row) { return is_weightless(weights_, row, "the data"); });
    }
  }

  InvalidCells remove_validation_outliers() {
    InvalidCells outliers;
    for (const auto& [name, bounds] : rule_.inlier_bounds) {
      const table::Cells& cells = column(name).cells;
      std::size_t kept = 0;
      for (std::size_t n = 0; n < rows_.size(); ++n) {
        const table::Cell cell = cells[rows_[n]];
        if (!is_validation(n) || !cell.is_number() ||
            (cell.number() >= bounds[0] && cell.number() <= bounds[1])) {
          rows_[kept] = rows_[n];
          places_[kept++] = places_[n];
        } else if (++outliers.rows == 1) {
          outliers.first = describe_cell_location(column(name), rows_[n]);
        }
      }
      rows_.resize(kept);
      places_.resize(kept);
    }
    return outliers;
  }

  [[nodiscard]] bool is_validation(std::size_t n) const {
    return places_[n].shard >= rule_.placement.training_shards;
  }

  /// Converts dates to seconds, and other strings in numeric features to missing values. In a
  /// validation table, so are numbers that the encoder cannot represent.
  std::map<std::string, InvalidCells> parse_remaining_text() {
    std::map<std::string_view, const table::NumericInput*> inputs;
    for (const table::EncodedColumn& known : signature_.encoder.columns()) {
      inputs[known.name] = std::get_if<table::NumericInput>(&known.input);
    }
    const bool is_validation_table = rule_.placement.training_shards == 0;
    std::map<std::string, InvalidCells> invalid;
    for (table::Column& feature : table_.columns) {
      const table::NumericInput* const input = inputs[feature.name];
      if (input == nullptr || (!is_validation_table && feature.texts.size() == 0)) {
        continue;
      }
      std::vector<table::Cell> meanings(feature.texts.size());
      for (std::uint32_t n = 0; n < meanings.size() && !input->date_format.empty(); ++n) {
        const std::optional<double> seconds = input->date_seconds(feature.texts[n]);
        meanings[n] = seconds ? table::Cell::of_number(*seconds) : table::Cell();
      }
      std::vector<table::Cell> cells(feature.cells.begin(), feature.cells.end());
      for (std::size_t row = 0; row < cells.size(); ++row) {
        const table::Cell cell = cells[row];
        if (cell.is_text()) {
          cells[row] = meanings[cell.text()];
        } else if (is_validation_table && cell.is_number() && !input->can_encode(cell.number())) {
          cells[row] = table::Cell();
        }
        if (cell.is_text() && cells[row].is_missing() && ++invalid[feature.name].rows == 1) {
          invalid[feature.name].first =
              formats::in_quotes(feature.format_cell(cell)) + " in " + feature.row_name(row);
        }
      }
      feature.cells = table::Cells(cells);
    }
    return invalid;
  }

  void check_classes(const ml::Shard& all) {
    for (std::size_t n = 0; n < all.labels.size(); ++n) {
      if (all.labels[n] == rule_.labels.size() && !is_validation(n)) {
        throw invalid_input(Diagnostic{
            .code = "unknown_labels",
            .column = label().name,
            .message = fmt::format("the class {} in {} is not in the sample of the table",
                                   formats::in_quotes(label().original_text(rows_[n])),
                                   label().row_name(rows_[n])),
            .remedy = {"task",
                       "classification",
                       "name the label column, and use {} to find all classes"}});
      }
    }
  }

  /// Returns each row's features, followed by the indices of its `texts`, which it appends.
  std::vector<float> encode_features(std::vector<std::string>& texts, const std::stop_token& stop) {
    constexpr std::size_t kBlockRows = 4096;
    const std::size_t width = signature_.encoder.features();
    std::vector<const table::Column*> embedded;
    embedded.reserve(rule_.text_columns.size());
    for (const std::string& name : rule_.text_columns) {
      embedded.push_back(&column(name));
    }
    std::map<std::string, std::size_t> indices;
    std::vector<float> values;
    values.reserve(rows_.size() * (width + embedded.size()));
    for (std::size_t first = 0; first < rows_.size(); first += kBlockRows) {
      throw_if_stopped(stop);
      const auto rows = std::span(rows_).subspan(first, std::min(kBlockRows, rows_.size() - first));
      const std::vector<float> block = signature_.encoder.encode(table_, rows);
      for (std::size_t n = 0; n < rows.size(); ++n) {
        values.insert(values.end(), block.data() + n * width, block.data() + (n + 1) * width);
        for (const table::Column* const source : embedded) {
          const auto [entry, is_new] =
              indices.try_emplace(source->format_cell(source->cells[rows[n]]), texts.size());
          if (is_new) {
            texts.push_back(table::to_utf8(entry->first));
          }
          values.push_back(static_cast<float>(entry->second));
        }
      }
    }
    return values;
  }

  void describe_training_rows(const ml::Shard& all,
                              bool weighs_classes,
                              BinaryWriter& summary) const {
    std::array<bool, UINT8_MAX + 1> has_block{};
    std::map<std::uint16_t, double> class_weights;
    for (std::size_t n = 0; n < places_.size(); ++n) {
      if (!is_validation(n)) {
        has_block[places_[n].block] |= rule_.placement.has_blocks;
        if (weighs_classes && !all.labels.empty()) {
          class_weights[all.labels[n]] += all.weights.empty() ? 1 : all.weights[n];
        }
      }
    }
    std::vector<std::uint8_t> blocks;
    for (std::size_t block = 0; block < has_block.size(); ++block) {
      blocks.resize(blocks.size() + (has_block[block] ? 1 : 0), static_cast<std::uint8_t>(block));
    }
    summary.write(blocks);
    summary.write(class_weights);
  }

  /// Adds the shards of the stripes to `summary`.
  std::vector<std::string> make_stripes(const ml::Shard& all, BinaryWriter& summary) const {
    std::map<std::uint32_t, model::Rows> by_shard;
    for (std::uint32_t n = 0; n < places_.size(); ++n) {
      by_shard[places_[n].shard].push_back(n);
    }
    std::vector<std::string> stripes;
    summary.write(std::uint64_t{by_shard.size()});
    for (auto& [shard, rows] : by_shard) {
      std::ranges::stable_sort(rows, {}, [&](std::uint32_t n) { return places_[n].rank; });
      std::vector<RankRun> runs;
      for (const std::uint32_t n : rows) {
        if (runs.empty() || runs.back().rank != places_[n].rank) {
          runs.push_back({places_[n].rank, 0});
        }
        ++runs.back().rows;
      }
      summary.write(shard);
      stripes.push_back(encode_binary(runs) + formats::encode_shard(stripe_of(all, rows)));
    }
    return stripes;
  }

  [[nodiscard]] ml::Shard stripe_of(const ml::Shard& all, const model::Rows& rows) const {
    ml::Shard part = {
        .rows = static_cast<std::uint32_t>(rows.size()),
        .features = all.features,
        .target_count = all.target_count,
        .values = gather_rows(std::get<std::vector<float>>(all.values), all.rows, rows),
        .labels = gather_rows(all.labels, all.rows, rows),
        .targets = gather_rows(all.targets, all.rows, rows),
        .weights = gather_rows(all.weights, all.rows, rows)};
    part.classes = part.labels.empty() ? 0 : std::ranges::max(part.labels) + 1U;
    for (std::size_t n = 0; n < rows.size() && rule_.placement.has_blocks; ++n) {
      part.blocks.push_back(places_[rows[n]].block);
    }
    if (!signature_.encoder.is_compact() && rule_.text_columns.empty()) {
      model::narrow_to_bytes(part);
    }
    return part;
  }

  table::Table table_;
  const EncodingRule& rule_;
  const model::Signature signature_;
  table::Column weights_;
  model::Rows rows_;           // Those that are encoded. A row may occur several times.
  std::vector<Place> places_;  // Of `rows_`.
};

}  // namespace

EncodedPartition::EncodedPartition(std::string_view bytes) {
  BinaryReader reader{bytes};
  const auto next_view = [&] { return reader.take(reader.next<std::uint64_t>()); };
  reader.read(unlabelled);
  reader.read(invalid);
  reader.read(outliers);
  for (auto left = reader.next<std::uint64_t>(); left > 0; --left) {
    texts.push_back(next_view());
  }
  reader.read(shards);
  reader.read(blocks);
  reader.read(class_weights);
}

Stripe Stripe::view(std::string_view bytes) {
  BinaryReader reader{bytes};
  auto runs = reader.next<std::vector<RankRun>>();
  Stripe stripe = {formats::view_shard(reader.rest), std::move(runs)};
  std::uint64_t rows = 0;
  for (const RankRun run : stripe.runs) {
    rows += run.rows;
  }
  BinaryReader::require(rows > 0 && rows == stripe.rows.rows);
  return stripe;
}

PartitionEncoding encode_partition(table::Table rows,
                                   PartitionSlice slice,
                                   const EncodingRule& rule,
                                   bool weighs_classes,
                                   const std::stop_token& stop) {
  BinaryReader::require(slice.partition < rule.first_rows.size() && slice.slice < slice.slices &&
                        slice.slices <= UINT32_MAX);
  return PartitionEncoder(std::move(rows), rule).encode(slice, weighs_classes, stop);
}

}  // namespace gradmill::pipeline
