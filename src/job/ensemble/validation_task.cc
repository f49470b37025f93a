#include "job/ensemble/validation_task.h"

#include <cmath>
#include <numeric>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "job/model_evaluation.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/totals.h"
#include "model/evaluation/trained_members.h"
#include "model/formats/shard_blob.h"
#include "protocol/specification_codec.h"

namespace gradmill::ml {

auto as_tuple(MaybeConst<FitSpec> auto& spec) {
  return std::tie(spec.candidate, spec.fold, spec.refit_epoch);
}
auto as_tuple(MaybeConst<Stage> auto& stage) {
  return std::tie(stage.fits, stage.fit_count, stage.likely_fits);
}

}  // namespace gradmill::ml

namespace gradmill::job {
namespace {

/// Bounds either output, apart from the confusion matrix.
constexpr std::uint64_t kSummaryBytesMax = std::uint64_t{16} << 20U;

void check_fit_results(const ml::Portfolio& portfolio, std::span<const Blob> results) {
  for (const Blob& result : results) {
    const ml::FitRecord record = ml::decode_fit_record(*result.bytes);
    const ml::LearnerPtr learner = portfolio.candidate(record.spec.candidate);
    BinaryReader::require(learner != nullptr &&
                          (record.best_epoch == 0 ||
                           ml::fit_record_defect(*result.bytes, *learner, record.spec).empty()));
  }
}

/// The model itself predicts only validation shards, and the rows on which it is balanced.
std::span<const BlobRef> needed_cell_sums(const JobSpecification& specification, bool is_last) {
  const EnsemblePlan& plan = *specification.ensemble();
  const bool predicts =
      !plan.validation.empty() || (is_last && evaluation::balances_totals(specification));
  return std::span(plan.cell_sums).first(predicts ? plan.cell_sums.size() : 0);
}

bool has_known_candidates(const ml::Portfolio& portfolio, const auto& list) {
  return std::ranges::all_of(
      list, [&](const auto& entry) { return portfolio.candidate(entry.candidate) != nullptr; });
}

bool is_valid_evaluation(const ml::Portfolio& portfolio, const TaskResult& result) try {
  return has_known_candidates(portfolio, decode_evaluation(*result.output.bytes).candidates);
} catch (const Error&) {
  return false;
}

bool is_valid_selection(const ml::Portfolio& portfolio,
                        std::size_t done,
                        const TaskResult& result) try {
  const ml::Stage stage = selection_of(result);
  return has_known_candidates(portfolio, stage.fits) &&
         has_known_candidates(portfolio, stage.likely_fits) &&
         stage.fit_count >= done + stage.fits.size() &&
         stage.fit_count <= (stage.fits.empty() ? done : ml::fit_count_max(portfolio));
} catch (const Error&) {
  return false;
}

}  // namespace

bool is_costly_to_validate(const Definition& definition) {
  constexpr std::uint64_t kTrainingRows = 100'000;
  constexpr std::uint64_t kValidationBytes = std::uint64_t{1} << 20U;
  std::uint64_t bytes = 0;
  for (const BlobRef& shard : definition.specification->training().validation) {
    bytes += shard.bytes;
  }
  return bytes > kValidationBytes ||
         std::reduce(definition.shard_rows.begin(), definition.shard_rows.end()) > kTrainingRows;
}

Task validation_task(const JobSpecification& specification,
                     std::vector<Blob> results,
                     bool is_last) {
  const TaskKey key = {kValidationRound, static_cast<std::uint32_t>(2 * results.size() - 1)};
  const ml::Portfolio& portfolio = specification.ensemble()->portfolio;
  const std::uint64_t classes = std::uint64_t{portfolio.problem().class_count()} + 1;
  for (const BlobRef& shard : specification.training().validation) {
    results.push_back({shard, nullptr});
  }
  for (const BlobRef& sums : needed_cell_sums(specification, is_last)) {
    results.push_back({sums, nullptr});
  }
  if (is_last && (evaluation::balances_totals(specification) ||
                  !evaluation::calibration_shards(specification).empty())) {
    results.insert(results.begin(), {specification.shards.front(), nullptr});
  }
  return {
      .key = key,
      .input = stage_input(kValidationStage,
                           encode_binary(std::pair(encode_specification(specification), is_last)),
                           std::move(results)),
      .rows = ml::kHeldOutValuesMax,
      .output_bytes_max = kSummaryBytesMax + 16 * classes * classes,
      .verify = [portfolio](const TaskResult& result) {
        return is_valid_evaluation(portfolio, result) ? "" : "sent a malformed validation result";
      }};
}

Task selection_task(const JobSpecification& specification, std::vector<Blob> results) {
  const std::size_t done = results.size();
  return {
      .key = {kValidationRound, static_cast<std::uint32_t>(2 * done - 2)},
      .input =
          stage_input(kSelectionStage, encode_specification(specification), std::move(results)),
      .rows = ml::kHeldOutValuesMax,
      .output_bytes_max = kSummaryBytesMax,
      .verify = [done, portfolio = specification.ensemble()->portfolio](const TaskResult& result) {
        return is_valid_selection(portfolio, done, result) ? "" : "sent a malformed list of fits";
      }};
}

bool is_selection(TaskKey key) { return key.step == kValidationRound && key.index % 2 == 0; }

std::string validation_task_name(TaskKey key) {
  return fmt::format(
      "the {} after fit {}", is_selection(key) ? "selection" : "validation", key.index / 2 + 1);
}

std::string run_validation(const StageInput& input) {
  const auto [job, is_last] = decode_binary<std::pair<std::string, bool>>(input.request);
  const JobSpecification specification = decode_specification(job);
  const EnsemblePlan* const plan = specification.ensemble();
  // The attachments are an optional training shard, the results, the validation shards, and the
  // cell sums.
  const bool calibrates = !input.attachments.empty() && !specification.shards.empty() &&
                          input.attachments.front().ref == specification.shards.front();
  const std::span<const Blob> rest = input.attachments.subspan(calibrates ? 1 : 0);
  BinaryReader::require(plan != nullptr);
  const std::size_t inputs =
      plan->validation.size() + needed_cell_sums(specification, is_last).size();
  BinaryReader::require(rest.size() > inputs);
  const std::span<const Blob> results = rest.first(rest.size() - inputs);
  check_fit_results(plan->portfolio, results);
  const ml::Problem& problem = plan->portfolio.problem();
  for (const Blob& shard : rest.subspan(results.size(), plan->validation.size())) {
    const ml::BorrowedShard rows = formats::borrow_shard(*shard.bytes);
    BinaryReader::require(rows.features == problem.row_width &&
                          rows.classes <= problem.outputs + 1 &&
                          rows.target_count == problem.target_count());
  }
  const BlobLoader load = loader_of({input.attachments.begin(), input.attachments.end()});
  return encode_evaluation(evaluate_results(specification, results, {}, load, input.stop, is_last));
}

std::string run_selection(const StageInput& input) {
  const JobSpecification specification = decode_specification(input.request);
  const EnsemblePlan* const plan = specification.ensemble();
  BinaryReader::require(plan != nullptr);
  check_fit_results(plan->portfolio, input.attachments);
  const std::vector<ml::FitRecord> done = evaluation::fit_records(input.attachments);
  BinaryReader::require(
      std::ranges::any_of(done, [](const ml::FitRecord& fit) { return fit.spec.candidate == 0; }) &&
      std::ranges::none_of(done, [](const ml::FitRecord& fit) {
        return fit.spec.candidate == 0 && fit.best_epoch == 0;
      }));
  return encode_selection(ml::next_stage(plan->portfolio, done));
}

std::string encode_selection(const ml::Stage& stage) { return encode_binary(stage); }

ValidationResult validation_of(const TaskResult& result, const JobSpecification& specification) {
  const ModelEvaluation evaluated = decode_evaluation(*result.output.bytes);
  return evaluation::validation_result(specification,
                                       evaluated.metrics,
                                       result.compute_seconds,
                                       evaluated.rows_left_out,
                                       evaluated.candidates);
}

ml::Stage selection_of(const TaskResult& result) {
  return decode_binary<ml::Stage>(*result.output.bytes);
}

}  // namespace gradmill::job
