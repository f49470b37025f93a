#include "client/commands/reevaluation.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/plain_text.h"
#include "base/processors.h"
#include "client/commands/model_source.h"
#include "client/link/lookups.h"
#include "client/report/formatting.h"
#include "engine/evaluate/validation_reuse.h"
#include "model/evaluation/outlier_rows.h"
#include "model/formats/shard_blob.h"
#include "model/scoring.h"
#include "protocol/model_name.h"
#include "protocol/promotion.h"
#include "table/read/read_table.h"
#include "wire/job_convert.h"

namespace gradmill::client {
namespace {

/// Downloads the validation shards of the job that trained `version` and decodes them to a table.
table::Table validation_rows_of(const wire::ModelDetails& version,
                                const model::Signature& signature,
                                CoordinatorClient& link) try {
  if (version.job_id.empty()) {
    throw invalid_input("it was imported and has no validation rows");
  }
  const wire::GetJobResponse job = find_job(link, version.job_id);
  if (job.status.job_digest != version.job_digest) {
    throw Error(ErrorCode::kNotFound, "the job id was reused");
  }
  const JobSpecification specification = wire::specification_from(job.specification);
  if (specification.training().table.outliers_removed) {
    throw invalid_input("its validation set omits outliers far outside the training range");
  }
  std::vector<ml::Shard> shards;
  for (const BlobRef& shard : specification.training().validation) {
    shards.push_back(formats::decode_shard(*link.get_blob(shard).bytes));
  }
  if (shards.empty()) {
    throw invalid_input(
        "it was cross-validated on rows that the other version may have been trained on");
  }
  return signature.decode_shards(shards);
} catch (const Error& error) {
  if (error.code() == ErrorCode::kNotFound) {
    throw invalid_input("its validation rows were deleted with job " + version.job_id);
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
  model::Rows excluded;  ///< Sorted. Skipped in regression; wrong for both classifiers.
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

/// Reads `file` for both versions in the same way as `predict` would.
SharedRows rows_of_file(const std::string& file,
                        const model::Signature& newer,
                        const model::Signature& older) {
  SharedRows rows;
  rows.of_newer =
      table::read_table(table::list_table_files(file), newer.encoder.header().read_options());
  check_column_positions(rows.of_newer, newer.encoder.header(), older.encoder.header());
  rows.of_older = rows.of_newer;
  model::Rows candidate;
  model::Rows incumbent;
  newer.prepare_table(rows.of_newer, file, &candidate);
  older.prepare_table(rows.of_older, file, &incumbent);
  std::ranges::set_union(candidate, incumbent, std::back_inserter(rows.excluded));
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
  LoadedVersion(const wire::ModelDetails& version, CoordinatorClient& link)
      : details(version), name(version_reference(version.model, version.version)) {
    formats::ModelFile file = fetch_model(link, file_of(version));
    const std::vector<double>& deviations = file.standardization.deviation;
    for (std::size_t n = file.has_mlp() ? file.row_width() : 0; n < deviations.size(); ++n) {
      deviation = std::max(deviation, deviations[n]);
    }
    loaded = model::load_model(std::move(file), name, model::Probabilities::kAll);
  }

  [[nodiscard]] const table::Encoder& encoder() const { return loaded->signature().encoder; }
  [[nodiscard]] bool reads_text() const {
    return details.__isset.backbone ||
           std::ranges::any_of(encoder().columns(), [](const table::EncodedColumn& column) {
             return std::holds_alternative<table::NgramInput>(column.input);
           });
  }

  const wire::ModelDetails& details;
  std::string name;
  std::shared_ptr<const model::Model> loaded;
  double deviation = 0;  ///< The largest standard deviation of a target, or 0 if it is unknown.
};

SharedRows rows_of_job(const LoadedVersion& newer,
                       const LoadedVersion& older,
                       CoordinatorClient& link) {
  if (newer.reads_text() || older.reads_text()) {
    throw invalid_input("a training job does not keep the texts of its validation rows");
  }
  SharedRows rows;
  rows.of_newer = validation_rows_of(newer.details, newer.loaded->signature(), link);
  rows.of_older = engine::adapt_validation_rows(rows.of_newer, newer.encoder(), older.encoder());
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
                              CoordinatorClient& link) try {
  return rows_of_job(version, other, link);
} catch (const Error& error) {
  if (!is_permanent(error)) {
    throw;
  }
  SharedRows rows = rows_of_job(other, version, link);
  std::swap(rows.of_newer, rows.of_older);
  return rows;
}

/// Excludes the outliers that would dominate a comparison of regression models, and returns notes
/// for the user. The notes give row numbers only if the rows come from `file`, because the user
/// does not know the order of a job's validation rows.
std::string exclude_dominant_outliers(const LoadedVersion& newer,
                                      const LoadedVersion& older,
                                      const std::string& file,
                                      SharedRows& shared) {
  model::Rows rows = newer.loaded->signature().labelled_rows(shared.of_newer);
  std::erase_if(
      rows, [&](std::uint32_t row) { return std::ranges::binary_search(shared.excluded, row); });
  const std::vector<double> misses =
      model::absolute_errors(*newer.loaded, shared.of_newer, rows, {usable_processors()});
  // Prefer the smaller deviation: missing-value codes such as -999 may have inflated the larger.
  const auto [less, more] = std::minmax({newer.deviation, older.deviation});
  const evaluation::OutlierRows found = evaluation::classify_outlier_rows(
      model::absolute_errors(*older.loaded, shared.of_older, rows, {usable_processors()}),
      misses,
      less > 0 ? less : more);
  const auto text_of = [&](const std::vector<std::size_t>& positions) {
    return fmt::format(
        "{} of {} rows{}",
        positions.size(),
        rows.size(),
        file.empty() ? "" : ", for example row " + std::to_string(rows[positions.front()] + 1));
  };
  std::vector<std::size_t> unpredicted = found.against_challenger;
  std::erase_if(unpredicted, [&](std::size_t position) { return !std::isinf(misses[position]); });
  if (!unpredicted.empty()) {
    throw invalid_input("it has no prediction for " + text_of(unpredicted) +
                        ", whose values are too large for it");
  }
  std::string lines;
  if (!found.excluded.empty()) {
    lines += "outliers excluded for both versions (possible missing-value codes): " +
             text_of(found.excluded) + '\n';
  }
  const auto report = [&](const std::string& version, const std::vector<std::size_t>& positions) {
    if (!positions.empty()) {
      lines += "the " + version + " version has extreme errors on " + text_of(positions) +
               "; check the data for missing-value codes such as -999\n";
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

struct VersionComparison {
  Metrics of_newer;  ///< Both sets include the newer version's primary metric.
  Metrics of_older;
  std::string notes;  ///< Notes for the user, one per line.
};

/// Evaluates both versions on `rows`. `file` is their source, or empty for a job's validation set.
VersionComparison evaluate_both(const LoadedVersion& newer,
                                const LoadedVersion& older,
                                SharedRows rows,
                                const std::string& file) {
  VersionComparison found;
  if (newer.details.labels.empty() && newer.encoder().header().target_classes.empty()) {
    found.notes = exclude_dominant_outliers(newer, older, file, rows);
  }
  const std::string& metric = newer.details.metric;
  const auto measure = [&](const LoadedVersion& version, const table::Table& table) {
    Metrics metrics = model::measure(*version.loaded, table, {usable_processors()}, rows.excluded);
    if (!metrics.contains(metric)) {
      throw invalid_input(metric + " cannot be computed on these rows");
    }
    return metrics;
  };
  found.of_newer = measure(newer, rows.of_newer);
  found.of_older = measure(older, rows.of_older);
  return found;
}

/// Returns whether a version takes images or plain texts, and has no columns to match in a table.
bool lacks_columns(const LoadedVersion& version) {
  const model::Signature& signature = version.loaded->signature();
  return signature.backbone && signature.text_columns.empty();
}

/// Evaluates both versions on `file` or, if it is empty, on the newer version's validation set.
VersionComparison compare_versions(const LoadedVersion& newer,
                                   const LoadedVersion& older,
                                   const std::string& file,
                                   CoordinatorClient& link) {
  if (lacks_columns(newer) || lacks_columns(older)) {
    throw invalid_input(newer.name + " cannot be compared with " + older.name +
                        ": only models trained on tables can be re-evaluated; train both with the "
                        "same --validation data, or use --force to promote it anyway");
  }
  const table::Header& candidate = newer.encoder().header();
  const table::Header& incumbent = older.encoder().header();
  if (!have_same_targets(candidate, incumbent)) {
    throw invalid_input(newer.name + " predicts " + targets_text(candidate) + ", but " +
                        older.name + " predicts " + targets_text(incumbent) +
                        "; use --force to promote it anyway");
  }
  try {
    return evaluate_both(
        newer,
        older,
        file.empty() ? rows_of_job(newer, older, link)
                     : rows_of_file(file, newer.loaded->signature(), older.loaded->signature()),
        file);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    throw invalid_input(newer.name + " cannot be compared with " + older.name +
                        " on the same rows: " + error.what() +
                        (file.empty() ? "; use --validation FILE to evaluate both, or " : "; ") +
                        "use --force to promote it anyway");
  }
}

/// Checks whether outliers dominate the recorded metrics of two regression models that share a
/// validation set, and returns new metrics if so. Returns nullopt to keep the recorded metrics,
/// which is also the fallback, with a warning, if the rows or a model file are unavailable.
std::optional<VersionComparison> recheck_recorded_metrics(const wire::ModelDetails& candidate,
                                                          const wire::ModelDetails& incumbent,
                                                          CoordinatorClient& link,
                                                          const Console& console) try {
  if (!candidate.labels.empty() || candidate.__isset.backbone || incumbent.__isset.backbone) {
    return std::nullopt;
  }
  const LoadedVersion newer(candidate, link);
  const LoadedVersion older(incumbent, link);
  VersionComparison found = evaluate_both(newer, older, rows_of_either_job(newer, older, link), "");
  return found.notes.empty() ? std::nullopt : std::optional(std::move(found));
} catch (const Error& error) {
  if (!is_permanent(error)) {
    throw;
  }
  console.print_line("warning: comparing only the recorded " + candidate.metric +
                     ", which a single outlier can dominate (re-evaluation failed: " +
                     error.what() + "); use --validation FILE to evaluate both versions");
  return std::nullopt;
}

}  // namespace

std::optional<wire::Remeasurement> reevaluate(const wire::ModelDetails& candidate,
                                              const PromoteModelRequest& request,
                                              CoordinatorClient& link,
                                              const Console& console) {
  wire::ModelDetails incumbent;
  try {
    incumbent = find_model(link, candidate.model + '@' + request.alias);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
    return std::nullopt;
  }
  if (candidate.version == incumbent.version || candidate.labels != incumbent.labels) {
    return std::nullopt;
  }
  if (candidate.suspects_leak != incumbent.suspects_leak) {
    return std::nullopt;  // A leak would inflate the score on any table.
  }
  const std::string& file = request.validation;
  const bool have_same_rows = candidate.__isset.validation_rows &&
                              candidate.validation_rows == incumbent.validation_rows &&
                              candidate.split == incumbent.split;
  const std::optional<VersionComparison> found =
      have_same_rows && file.empty()
          ? recheck_recorded_metrics(candidate, incumbent, link, console)
          : compare_versions({candidate, link}, {incumbent, link}, file, link);
  if (!found) {
    return std::nullopt;
  }
  const std::string newer = version_reference(candidate.model, candidate.version);
  const std::string older = version_reference(incumbent.model, incumbent.version);
  const auto report = [&](const std::string& metric) {
    console.err << "re-evaluated on "
                << (file.empty() ? "the validation rows of " + newer
                                 : plain_line(console.label_paths(file)))
                << ": " << metric << ' ' << error_text(found->of_newer.at(metric)) << " for "
                << newer << ", " << error_text(found->of_older.at(metric)) << " for " << older
                << '\n';
  };
  report(candidate.metric);
  console.err << found->notes << std::flush;
  if (incumbent.metric != candidate.metric && incumbent.quality_warning.empty() &&
      found->of_newer.contains(incumbent.metric) && found->of_older.contains(incumbent.metric)) {
    report(incumbent.metric);
    const ml::Objective objective =
        incumbent.labels.empty() ? ml::Objective::kSquaredError : ml::Objective::kCrossEntropy;
    check_is_no_worse(metric_by_name(incumbent.metric, objective),
                      {newer, found->of_newer.at(incumbent.metric)},
                      {older, found->of_older.at(incumbent.metric)},
                      request.alias);
  }
  wire::Remeasurement measured;
  measured.ours = found->of_newer.at(candidate.metric);
  measured.theirs = found->of_older.at(candidate.metric);
  measured.against = incumbent.version;
  return measured;
}

}  // namespace gradmill::client
