#include "engine/evaluate/promotion.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "engine/evaluate/evaluation.h"
#include "engine/evaluate/validation_reuse.h"
#include "model/bad_rows.h"
#include "model/evaluation/outlier_rows.h"
#include "model/formats/shard_blob.h"
#include "protocol/model_name.h"
#include "table/read/read_table.h"

namespace gradmill::engine {
namespace {

/// Loads the validation shards of the job that trained `version`.
std::vector<ml::Shard> validation_shards_of(const VersionSummary& version,
                                            const PromotionSource& source) try {
  if (version.job.empty()) {
    throw invalid_input("it was imported and has no validation rows");
  }
  const JobSpecification specification = source.training_job(version);
  if (specification.training().table.outliers_removed) {
    throw invalid_input("its validation set omits outliers far outside the training range");
  }
  std::vector<ml::Shard> shards;
  for (const BlobRef& shard : specification.training().validation) {
    shards.push_back(formats::decode_shard(*source.blob(shard).bytes));
  }
  if (shards.empty()) {
    throw invalid_input(
        "it was cross-validated on rows that the other version may have been trained on");
  }
  return shards;
} catch (const Error& error) {
  if (error.code() == ErrorCode::kNotFound) {
    throw invalid_input("its validation rows were deleted with job " + version.job);
  }
  throw;
}

/// Compares target columns by name if both training tables had a header, otherwise by position.
bool have_same_targets(const table::Header& candidate, const table::Header& incumbent) {
  const auto positions = [](const table::Header& header) {
    std::vector<std::ptrdiff_t> found;
    found.reserve(header.targets.size());
    for (const std::string& target : header.targets) {
      found.push_back(std::ranges::find(header.names, target) - header.names.begin());
    }
    return found;
  };
  return candidate.has_header && incumbent.has_header
             ? candidate.targets == incumbent.targets
             : positions(candidate) == positions(incumbent);
}

std::string targets_text(const table::Header& header) {
  std::string text = header.targets.size() == 1 ? "column" : "columns";
  for (const std::string& target : header.targets) {
    text += ' ' + formats::in_quotes(target);
  }
  return text;
}

/// The evaluation rows, with their columns matched to each version's signature.
struct SharedRows {
  table::Table of_newer;
  table::Table of_older;
  model::Rows excluded;        ///< Sorted. Skipped in regression; wrong for both classifiers.
  std::vector<float> weights;  ///< The sample weights for both versions, or empty.
};

/// Throws if a version that matches the columns of `file` by position could get the wrong columns.
void check_column_positions(const table::Table& file,
                            const table::Header& candidate,
                            const table::Header& incumbent) {
  const auto has_name = [](const table::Column& column, const std::string& name) {
    return column.name == name;
  };
  if (!candidate.has_header || (file.has_header && incumbent.has_header)) {
    return;
  }
  if (file.has_header ? !std::ranges::equal(file.columns, candidate.names, has_name)
                      : incumbent.has_header && incumbent.names != candidate.names) {
    throw invalid_input(file.has_header
                            ? "the other version matches columns by position, and the file's "
                              "columns differ from the training table's"
                            : "they were trained on different columns, and the file has no header");
  }
}

/// Reads the validation table for both versions in the same way as `predict` would.
SharedRows rows_of_file(const PromotionOptions& options,
                        const model::Signature& newer,
                        const model::Signature& older) {
  SharedRows rows;
  const std::string& file = options.validation;
  const table::Header& header = newer.encoder.header();
  table::ReadOptions reading = header.read_options();
  if (header.has_header && older.encoder.header().has_header) {
    std::set<std::string>& needed = reading.needed.emplace(newer.used_columns());
    needed.merge(older.used_columns());
    needed.insert(header.targets.begin(), header.targets.end());
    for (const std::string& weight : {header.weight, older.encoder.header().weight}) {
      if (!weight.empty()) {
        needed.insert(weight);
      }
    }
  }
  rows.of_newer = options.read_validation
                      ? options.read_validation(reading)
                      : table::read_table(table::list_table_files(file), reading);
  check_column_positions(rows.of_newer, newer.encoder.header(), older.encoder.header());
  rows.of_older = rows.of_newer;
  model::Rows candidate;
  model::Rows incumbent;
  newer.prepare_table(rows.of_newer, file, &candidate);
  model::require_usable_row(rows.of_newer, file);
  older.prepare_table(rows.of_older, file, &incumbent);
  model::require_usable_row(rows.of_older, file);
  rows.weights = evaluation_weights(rows.of_newer, newer);
  if (rows.weights.empty()) {
    rows.weights = evaluation_weights(rows.of_older, older);
  }
  std::ranges::set_union(candidate, incumbent, std::back_inserter(rows.excluded));
  if (4 * incumbent.size() > rows.of_older.rows()) {
    throw invalid_input("the other version cannot predict over a quarter of the rows: " +
                        rows.of_older.bad_rows.front().message);
  }
  const std::size_t spared = rows.excluded.size() - incumbent.size();
  if (!evaluation::is_small_fraction(spared, rows.of_newer.rows())) {
    throw invalid_input(fmt::format("it cannot predict {} of {} rows that the other version can",
                                    spared,
                                    rows.of_newer.rows()));
  }
  return rows;
}

/// A model version loaded into this process for comparison.
struct LoadedVersion {
  LoadedVersion(const VersionSummary& version, const PromotionSource& source)
      : details(version), name(version_reference(version.model, version.version)) {
    const formats::ModelFile file = formats::decode_model(source.blob(version.file).bytes, name);
    const std::vector<double>& deviations = file.problem.standardization.deviation;
    for (std::size_t n = file.problem.row_width; n < deviations.size(); ++n) {
      deviation = std::max(deviation, deviations[n]);
    }
    loaded = model::load_model(file, name, model::Probabilities::kAll);
  }

  [[nodiscard]] const table::Encoder& encoder() const { return loaded->signature().encoder; }
  [[nodiscard]] bool reads_text() const {
    return details.has_backbone ||
           std::ranges::any_of(encoder().columns(), [](const table::EncodedColumn& column) {
             return std::holds_alternative<table::NgramInput>(column.input);
           });
  }

  const VersionSummary& details;
  std::string name;
  std::shared_ptr<const model::Model> loaded;
  double deviation = 0;  ///< The largest standard deviation of a target, or 0 if it is unknown.
};

SharedRows rows_of_job(const LoadedVersion& newer,
                       const LoadedVersion& older,
                       const PromotionSource& source) {
  if (newer.reads_text() || older.reads_text()) {
    throw invalid_input("a training job does not keep the texts of its validation rows");
  }
  SharedRows rows;
  const std::vector<ml::Shard> shards = validation_shards_of(newer.details, source);
  for (const ml::Shard& shard : shards) {
    rows.weights.insert(rows.weights.end(), shard.weights.begin(), shard.weights.end());
  }
  rows.of_newer = newer.loaded->signature().decode_shards(shards);
  rows.of_older = adapt_validation_rows(rows.of_newer, newer.encoder(), older.encoder());
  return rows;
}

/// Returns whether a retry would fail in the same way.
bool is_permanent(const Error& error) {
  return error.code() != ErrorCode::kCancelled && error.code() != ErrorCode::kUnreachable &&
         error.code() != ErrorCode::kUnavailable;
}

/// For two versions with the same validation set, loads it from whichever job can still supply it.
SharedRows rows_of_either_job(const LoadedVersion& version,
                              const LoadedVersion& other,
                              const PromotionSource& source) try {
  return rows_of_job(version, other, source);
} catch (const Error& error) {
  if (!is_permanent(error)) {
    throw;
  }
  SharedRows rows = rows_of_job(other, version, source);
  std::swap(rows.of_newer, rows.of_older);
  return rows;
}

/// Returns each row's largest absolute error over its targets, or infinity without a prediction.
std::vector<double> absolute_errors(const model::Model& model,
                                    const table::Table& table,
                                    const model::Rows& rows,
                                    const model::PredictOptions& options) {
  const ml::Shard truth = model.signature().ground_truth(table, rows);
  const Predictions predicted = model.predict(model::TableRows{&table, rows}, options);
  std::vector<double> all(rows.size(), std::numeric_limits<double>::infinity());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (const std::optional<RowPrediction> prediction = predicted.view(model.layout()).at(n)) {
      all[n] = 0;
      for (std::size_t k = 0; k < truth.target_count; ++k) {
        all[n] = std::max(
            all[n], std::abs(prediction->values[k] - truth.targets[n * truth.target_count + k]));
      }
    }
  }
  return all;
}

/// Excludes the outliers that would dominate a comparison of regression models, and returns notes
/// for the user. The notes give row numbers only if the rows come from a file, because the user
/// does not know the order of a job's validation rows.
std::vector<std::string> exclude_dominant_outliers(const LoadedVersion& newer,
                                                   const LoadedVersion& older,
                                                   const PromotionOptions& options,
                                                   SharedRows& shared) {
  model::Rows rows = newer.loaded->signature().labelled_rows(shared.of_newer);
  std::erase_if(
      rows, [&](std::uint32_t row) { return std::ranges::binary_search(shared.excluded, row); });
  const std::vector<double> misses =
      absolute_errors(*newer.loaded, shared.of_newer, rows, options.run);
  // Prefer the smaller deviation: missing-value codes such as -999 may have inflated the larger.
  const auto [less, more] = std::minmax({newer.deviation, older.deviation});
  const evaluation::OutlierRows found = evaluation::classify_outlier_rows(
      absolute_errors(*older.loaded, shared.of_older, rows, options.run),
      misses,
      less > 0 ? less : more);
  const auto text_of = [&](const std::vector<std::size_t>& positions) {
    return fmt::format("{} of {} rows{}",
                       positions.size(),
                       rows.size(),
                       options.validation.empty()
                           ? ""
                           : ", for example row " + std::to_string(rows[positions.front()] + 1));
  };
  std::vector<std::size_t> unpredicted = found.against_challenger;
  std::erase_if(unpredicted, [&](std::size_t position) { return !std::isinf(misses[position]); });
  if (!unpredicted.empty()) {
    throw invalid_input("it has no prediction for " + text_of(unpredicted) +
                        ", whose values are too large for it");
  }
  std::vector<std::string> lines;
  if (!found.excluded.empty()) {
    lines.push_back("outliers excluded for both versions (possible missing-value codes): " +
                    text_of(found.excluded));
  }
  const auto report = [&](const std::string& version, const std::vector<std::size_t>& positions) {
    if (!positions.empty()) {
      lines.push_back("the " + version + " version has extreme errors on " + text_of(positions) +
                      "; check the data for missing-value codes such as -999");
    }
  };
  report("new", found.against_challenger);
  report("old", found.against_incumbent);
  for (const std::size_t position : found.excluded) {
    shared.excluded.push_back(rows[position]);
  }
  std::ranges::sort(shared.excluded);
  return lines;
}

/// Evaluates both versions on `rows`, by the selection metrics of both.
Promotion evaluate_both(const LoadedVersion& newer,
                        const LoadedVersion& older,
                        SharedRows rows,
                        const PromotionOptions& options) {
  Promotion promotion;
  if (newer.details.labels.empty() && newer.encoder().header().target_classes.empty()) {
    promotion.notes = exclude_dominant_outliers(newer, older, options, rows);
  }
  const std::string& metric = newer.details.metric;
  const std::uint32_t positive_class =
      (uses_positive_class(metric) ? newer : older).loaded->signature().decision.positive_class;
  const auto measure = [&](const LoadedVersion& version, table::Table& table) {
    Metrics metrics = evaluate(*version.loaded,
                               {std::move(table), rows.excluded},
                               rows.weights,
                               options.run,
                               positive_class);
    if (!metrics.contains(metric)) {
      throw invalid_input(metric + " cannot be computed on these rows");
    }
    std::erase_if(metrics, [&](const auto& entry) {
      return entry.first != metric && entry.first != older.details.metric;
    });
    return metrics;
  };
  promotion.measured = {
      older.details.version, measure(newer, rows.of_newer), measure(older, rows.of_older)};
  return promotion;
}

/// Returns whether a version takes images or plain texts, and has no columns to match in a table.
bool lacks_columns(const LoadedVersion& version) {
  const model::Signature& signature = version.loaded->signature();
  return signature.backbone && signature.text_columns.empty();
}

/// Evaluates both versions on the validation table, or else on the newer version's validation set.
Promotion compare_versions(const LoadedVersion& newer,
                           const LoadedVersion& older,
                           const PromotionSource& source,
                           const PromotionOptions& options) {
  const std::string& file = options.validation;
  if (lacks_columns(newer) || lacks_columns(older)) {
    throw promotion_refused(newer.name + " cannot be compared with " + older.name +
                            ": only models trained on tables can be re-evaluated, so train both "
                            "with the same validation data");
  }
  const table::Header& candidate = newer.encoder().header();
  const table::Header& incumbent = older.encoder().header();
  if (!have_same_targets(candidate, incumbent)) {
    throw promotion_refused(newer.name + " predicts " + targets_text(candidate) + ", but " +
                            older.name + " predicts " + targets_text(incumbent));
  }
  try {
    return evaluate_both(
        newer,
        older,
        file.empty() ? rows_of_job(newer, older, source)
                     : rows_of_file(options, newer.loaded->signature(), older.loaded->signature()),
        options);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    Diagnostic cause = promotion_refused(newer.name + " cannot be compared with " + older.name +
                                         " on the same rows: " + error.what())
                           .diagnostic();
    if (file.empty()) {
      cause.remedy = {.option = "validation",
                      .advice = "use {} to evaluate both on a table, or force the promotion"};
    }
    throw invalid_input(cause);
  }
}

/// Measures two regression models that share a validation set again, if outliers dominate their
/// recorded metrics. Warns if the rows or a model file are unavailable.
Promotion recheck_recorded_metrics(const VersionSummary& candidate,
                                   const VersionSummary& incumbent,
                                   const PromotionSource& source,
                                   const PromotionOptions& options) try {
  if (!candidate.labels.empty() || candidate.has_backbone || incumbent.has_backbone) {
    return {};
  }
  const LoadedVersion newer(candidate, source);
  const LoadedVersion older(incumbent, source);
  const Promotion promotion =
      evaluate_both(newer, older, rows_of_either_job(newer, older, source), options);
  return promotion.notes.empty() ? Promotion() : promotion;
} catch (const Error& error) {
  if (!is_permanent(error)) {
    throw;
  }
  Promotion promotion;
  promotion.warnings.push_back(
      {.code = "recorded_metric",
       .message = "comparing only the recorded " + candidate.metric +
                  ", which a single outlier can dominate (re-evaluation failed: " + error.what() +
                  ')',
       .remedy = {.option = "validation", .advice = "use {} to evaluate both on a table"}});
  return promotion;
}

Promotion compare_with_incumbent(const VersionSummary& candidate,
                                 const PromotionSource& source,
                                 const PromotionOptions& options) {
  VersionSummary incumbent;
  try {
    incumbent = source.version(candidate.model + '@' + options.alias);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
    return {};
  }
  // The registry decides these cases without scores. A leak would inflate the score on any table.
  if (candidate.version == incumbent.version || candidate.labels != incumbent.labels ||
      candidate.suspects_leak != incumbent.suspects_leak) {
    return {};
  }
  const bool have_same_rows =
      !candidate.validation_key.empty() && candidate.validation_key == incumbent.validation_key;
  return have_same_rows && options.validation.empty()
             ? recheck_recorded_metrics(candidate, incumbent, source, options)
             : compare_versions({candidate, source}, {incumbent, source}, source, options);
}

}  // namespace

Promotion prepare_promotion(const PromotionSource& source, const PromotionOptions& options) {
  check_model_alias(options.alias);
  const VersionSummary candidate = source.version(options.reference);
  Promotion promotion =
      options.force ? Promotion() : compare_with_incumbent(candidate, source, options);
  const std::string name = version_reference(candidate.model, candidate.version);
  promotion.reference = name;
  const Remeasurement measured = promotion.measured.value_or(Remeasurement());
  for (const auto& [metric, value] : measured.candidate_metrics) {
    if (measured.incumbent_metrics.contains(metric)) {
      promotion.notes.push_back(fmt::format(
          "re-evaluated on {}: {} {:#.6g} for {}, {:#.6g} for {}",
          options.validation.empty() ? "the validation rows of " + name : options.validation,
          metric,
          value,
          name,
          measured.incumbent_metrics.at(metric),
          version_reference(candidate.model, measured.incumbent_version)));
    }
  }
  if (!candidate.quality_warning.message.empty()) {
    promotion.warnings.emplace_back(candidate.quality_warning).message.insert(0, name + ": ");
  }
  return promotion;
}

}  // namespace gradmill::engine
