#include "pipeline/evaluate/promotion.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "model/formats/shard_blob.h"
#include "model/model_target.h"
#include "pipeline/encode/repeated_rows.h"
#include "pipeline/evaluate/model_changes.h"
#include "pipeline/evaluate/report.h"
#include "pipeline/read/idx_images.h"
#include "table/read/read_table.h"

namespace gradmill::pipeline {
namespace {

Error promotion_refused(const std::string& reason) {
  return invalid_input(
      Diagnostic{.code = "promotion_refused",
                 .message = reason,
                 .remedy = {.option = "force", .advice = "use {} to promote it anyway"}});
}

/// Returns the result of `find`, or an empty value if it throws Error(kNotFound).
template <class Find>
auto unless_absent(const Find& find) -> decltype(find()) try {
  return find();
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return {};
}

/// Returns the rows of `table` that the job of `version` trained on, or nullopt if they are
/// unknown. The set is empty if chance explains the overlap, as in a table with few distinct rows.
std::optional<std::set<std::uint32_t>> rows_seen_in_training(const PromotionSource& source,
                                                             const VersionSummary& version,
                                                             const model::Signature& signature,
                                                             const table::Table& table) {
  constexpr std::uint64_t kSearchedBytesMax = std::uint64_t{256} << 20U;
  if (version.job.empty() || version.has_backbone) {
    return {};
  }
  const std::vector<BlobRef> shards = source.training_job(version).shards;
  std::uint64_t bytes = 0;
  for (const BlobRef& shard : shards) {
    bytes += shard.bytes;
  }
  const model::Rows rows = signature.labelled_rows(table);
  if (bytes > kSearchedBytesMax || rows.empty()) {
    return {};
  }
  std::vector<Blob> training;
  std::ranges::transform(shards, std::back_inserter(training), source.blob);
  const Blob scored = make_blob(formats::encode_shard(signature.shard(table, rows)));
  std::set<std::uint32_t> seen;
  for (const std::size_t index : find_leaked_rows(training, {&scored, 1}, rows.size()).leaked) {
    seen.insert(rows[index]);
  }
  return seen;
}

/// Compares a candidate with an incumbent. Each method returns why they are not comparable, or ""
/// if the candidate has passed, and throws if it is worse.
struct VersionComparison {
  const PromotionSource& source;
  const PromotionOptions& options;
  const VersionSummary& candidate;
  const VersionSummary& incumbent;
  Promotion& result;

  /// Which versions may have been trained on the rows that they are scored on.
  struct Optimistic {
    bool of_candidate = false;
    bool of_incumbent = false;
  };

  [[nodiscard]] std::string run() const {
    if (incumbent.suspects_leak && !candidate.suspects_leak) {
      return incumbent.reference() + " has a suspected target leak";
    }
    const bool has_same_rows =
        !candidate.validation_key.empty() && candidate.validation_key == incumbent.validation_key;
    if (options.validation.empty()) {
      return has_same_rows ? by_recorded_scores() : describe_difference();
    }
    const std::string reason = by_evaluation();
    return !reason.empty() && has_same_rows ? by_recorded_scores() : reason;
  }

  [[nodiscard]] std::string describe_difference() const {
    if (candidate.validation_key.empty() || incumbent.validation_key.empty()) {
      return "the validation rows of " +
             (candidate.validation_key.empty() ? candidate : incumbent).reference() +
             " are unknown";
    }
    return candidate.labels == incumbent.labels ? "they were not validated on the same rows"
                                                : "they predict different classes";
  }

  [[nodiscard]] std::string by_recorded_scores() const {
    if (uses_positive_class(candidate.metric) &&
        candidate.positive_class != incumbent.positive_class) {
      return "their positive classes differ";
    }
    return decide(candidate.metrics,
                  incumbent.metrics,
                  "the same validation rows",
                  {candidate.is_optimistic, incumbent.is_optimistic});
  }

  [[nodiscard]] std::string by_evaluation() const {
    constexpr std::size_t kUnseenRowsMin = 20;
    ComparisonBuilder builder(EvaluationOptions{.resamples = 0});
    std::vector<std::set<std::uint32_t>> seen;  // By the candidate, and by the incumbent.
    bool is_checked = true;
    const auto add = [&](const VersionSummary& version) {
      const std::shared_ptr<const model::Model> loaded = source.load(version);
      const auto read = [&](const std::vector<std::string>& /*keep*/) {
        PredictionInput input = source.read(version, loaded->signature());
        const auto rows = unless_absent([&] {
          return rows_seen_in_training(source, version, loaded->signature(), input.table);
        });
        is_checked = is_checked && rows;
        seen.push_back(rows.value_or(std::set<std::uint32_t>()));
        return input;
      };
      builder.add(version.reference(), *loaded, read, options.run);
    };
    add(candidate);
    try {
      add(incumbent);
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kInvalidInput) {
        throw;
      }
      return error.diagnostic().message;
    }
    Comparison both = std::move(builder).finish();
    const std::size_t all = both.rows.size();
    // Removes rows and returns true, unless too few would remain.
    const auto leave_out = [&](const std::set<std::uint32_t>& rows) {
      model::Rows rest = both.rows;
      if (std::erase_if(rest, [&](std::uint32_t row) { return rows.contains(row); }) > 0 &&
          rest.size() < kUnseenRowsMin) {
        return false;
      }
      both.rows = std::move(rest);
      return true;
    };
    if (!leave_out(seen.back())) {
      return incumbent.reference() + " was trained on the rows of " + options.validation;
    }
    const Optimistic optimistic = {.of_candidate = !leave_out(seen.front())};
    result.warnings = both.warnings;
    std::erase_if(result.warnings, [&](const Diagnostic& warning) {
      return is_checked && warning.code == "training_rows";
    });
    std::string rows = fmt::format("{} rows of {}", both.rows.size(), options.validation);
    if (!is_checked) {
      rows += " (including any that were trained on)";
    } else if (both.rows.size() < all) {
      rows += fmt::format(" (without {} training rows)", all - both.rows.size());
    }
    return decide(compared_metrics(both, both.models.front()),
                  compared_metrics(both, both.models.back()),
                  rows,
                  optimistic);
  }

  [[nodiscard]] std::string decide(const Metrics& of_candidate,
                                   const Metrics& of_incumbent,
                                   const std::string& rows,
                                   Optimistic optimistic) const {
    // Like the summary of a training job, report the error rate as accuracy.
    const bool shows_accuracy = candidate.metric == "error" && of_candidate.contains("accuracy") &&
                                of_incumbent.contains("accuracy");
    const Metric& metric = metric_by_name(
        shows_accuracy ? "accuracy" : candidate.metric,
        candidate.labels.empty() ? ml::Objective::kSquaredError : ml::Objective::kCrossEntropy);
    const std::optional<double> now = value_of(metric, of_candidate);
    const std::optional<double> before = value_of(metric, of_incumbent);
    if (!now || !before) {
      return candidate.metric + " is not available for both on " + rows;
    }
    const bool is_worse = metric.cost(*now) > metric.cost(*before);
    // An optimistic score proves nothing if it wins, but it is conclusive if it loses.
    if (is_worse ? optimistic.of_incumbent : optimistic.of_candidate) {
      return (is_worse ? incumbent : candidate).reference() +
             " may have been trained on the validation rows";
    }
    // Use enough digits to show which score is better.
    const int digits = *now != *before && std::abs(*now - *before) < 1e-3 * std::abs(*before) ? 9
                       : std::max(*now, *before) < 9999                                       ? 4
                                                                                              : 7;
    const std::string scores = fmt::format("{} on {}: {:.{}g} for {}, {:.{}g} for {}",
                                           metric.name,
                                           rows,
                                           *now,
                                           digits,
                                           candidate.reference(),
                                           *before,
                                           digits,
                                           incumbent.reference());
    if (is_worse) {
      throw promotion_refused(fmt::format(
          "{} is worse than {} by {}", candidate.reference(), incumbent.reference(), scores));
    }
    result.notes.push_back(scores);
    return "";
  }
};

/// Refuses another target, unless the promotion is forced, and returns what changes for callers.
std::vector<std::string> compare_interfaces(const PromotionSource& source,
                                            const PromotionOptions& options,
                                            const VersionSummary& candidate,
                                            const VersionSummary& incumbent,
                                            Promotion& result) try {
  const auto read = [&](const VersionSummary& version) {
    return formats::decode_model(source.blob(version.file).bytes, version.reference());
  };
  const formats::ModelFile after = read(candidate);
  const formats::ModelFile before = read(incumbent);
  const auto new_target = model::ModelTarget::of(after);
  const auto old_target = model::ModelTarget::of(before);
  if (!options.force) {
    model::check_promoted_target(result.reference, new_target, incumbent.reference(), old_target);
  } else if (!new_target.matches(old_target)) {
    result.warnings.push_back(
        {.code = "target_changed",
         .message = fmt::format("{} predicts {} instead of {}; restart each gradmill serve that is "
                                "to follow this change",
                                result.reference,
                                new_target.text(),
                                old_target.text())});
  }
  return describe_changes(before, after);
} catch (const Error&) {
  if (!options.force) {  // Forcing is how a version with a damaged file is replaced.
    throw;
  }
  return {};
}

void apply_promotion_rule(const PromotionSource& source,
                          const PromotionOptions& options,
                          const VersionSummary& candidate,
                          const VersionSummary& incumbent,
                          Promotion& result) {
  result.incumbent = incumbent.version;
  if (candidate.version == incumbent.version) {
    return;
  }
  if (candidate.quality_warning.code == kPoorModelCode) {
    const std::string& message = candidate.quality_warning.message;
    throw promotion_refused(result.reference + ": " + message.substr(0, message.find(';')));
  }
  if (incumbent.version == 0) {
    return;
  }
  const std::string reason = VersionComparison{source, options, candidate, incumbent, result}.run();
  if (!reason.empty()) {
    result.warnings.push_back(
        {.code = "not_comparable",
         .message = fmt::format("the scores of {} and {} are not comparable: {}",
                                result.reference,
                                incumbent.reference(),
                                reason)});
    if (options.validation.empty()) {
      result.warnings.back().remedy = {
          .option = "validation",
          .advice = "to compare them on test data, roll back and promote with {}"};
    }
  }
}

}  // namespace

Promotion check_promotion(const PromotionSource& source, const PromotionOptions& options) {
  check_model_alias(options.alias);
  const VersionSummary candidate = source.version(options.reference);
  Promotion result = {candidate.reference()};
  const VersionSummary incumbent =
      unless_absent([&] { return source.version(candidate.model + '@' + options.alias); });
  const std::vector<std::string> changes =
      incumbent.version != 0 && incumbent.version != candidate.version
          ? compare_interfaces(source, options, candidate, incumbent, result)
          : std::vector<std::string>();
  if (!options.force) {
    apply_promotion_rule(source, options, candidate, incumbent, result);
  }
  result.notes.append_range(changes);
  if (incumbent.version != 0 && candidate.labels == incumbent.labels &&
      candidate.positive_class != incumbent.positive_class) {
    result.warnings.insert(
        result.warnings.begin(),
        {.code = "positive_class_changed",
         .message = fmt::format(
             "the positive class changes from {} to {}, and with it the meaning of a threshold",
             formats::in_quotes(incumbent.positive_class),
             formats::in_quotes(candidate.positive_class))});
  }
  if (!candidate.quality_warning.message.empty()) {
    result.warnings.emplace_back(candidate.quality_warning)
        .message.insert(0, result.reference + ": ");
  }
  return result;
}

PredictionInput read_validation_data(const std::string& path, const model::Signature& signature) {
  std::error_code ignored;
  if (path == "-" || std::filesystem::is_fifo(path, ignored)) {
    throw invalid_option("validation", "the data is read once per version, so it cannot be a pipe");
  }
  PredictionInput input;
  if (signature.backbone && signature.backbone->input == InputKind::kImage) {
    input.items = is_idx_image_file(path, table::local_files())
                      ? read_idx_images(path, table::local_files())
                      : list_images({path}, input.warnings);
  } else if (signature.backbone && signature.text_columns.empty()) {
    input.items = read_texts(path, signature, {}, input.warnings);
  } else {
    input =
        table_input(signature, table::read_tables({&path, 1}, input_read_options(signature)), path);
  }
  return input;
}

}  // namespace gradmill::pipeline
