#include "job/kinds/validation_task.h"

#include <numeric>

#include "base/binary_codec.h"
#include "model/evaluation/measurement.h"
#include "model/formats/shard_blob.h"
#include "protocol/specification_codec.h"

namespace gradmill::job {
namespace {

struct ValidationOutput {
  double error = 0;
  std::uint64_t rows_left_out = 0;
};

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

Task validation_task(const JobSpecification& specification, std::vector<Blob> results) {
  const TaskKey key = {kValidationRound, static_cast<std::uint32_t>(results.size() - 1)};
  for (const BlobRef& shard : specification.training().validation) {
    results.push_back({shard, nullptr});
  }
  return {.key = key,
          .input = stage_input(
              kValidationStage, encode_specification(specification), std::move(results)),
          .rows = ml::kHeldOutValuesMax,
          .output_bytes_max = sizeof(ValidationOutput),
          .verify = [](const TaskResult& result) {
            return result.output.bytes->size() == sizeof(ValidationOutput)
                       ? ""
                       : "sent a malformed validation result";
          }};
}

std::string run_validation(const StageInput& input) {
  const JobSpecification specification = decode_specification(input.request);
  const EnsemblePlan* const plan = specification.ensemble();
  BinaryReader::require(plan != nullptr && input.attachments.size() > plan->validation.size());
  const std::span<const Blob> results =
      input.attachments.first(input.attachments.size() - plan->validation.size());
  for (const Blob& result : results) {
    for (const ml::FitRecord& record : ml::decode_fit_records(*result.bytes)) {
      const ml::LearnerPtr learner = plan->portfolio.candidate(record.spec.candidate);
      BinaryReader::require(learner != nullptr &&
                            (record.best_epoch == 0 ||
                             ml::fit_record_defect(*result.bytes, *learner, record.spec).empty()));
    }
  }
  const ml::Problem& problem = plan->portfolio.problem();
  const std::vector<Blob> shards(input.attachments.begin() + std::ssize(results),
                                 input.attachments.end());
  for (const Blob& shard : shards) {
    const ml::BorrowedShard rows = formats::borrow_shard(*shard.bytes);
    BinaryReader::require(rows.features == problem.row_width &&
                          rows.classes <= problem.outputs + 1 &&
                          rows.target_count == problem.target_count());
  }
  const ValidationResult validation =
      evaluation::validate(specification, results, loader_of(shards), input.stop);
  return encode_binary(ValidationOutput{validation.error.value(), validation.rows_left_out});
}

ValidationResult validation_of(const TaskResult& result) {
  const auto output = decode_binary<ValidationOutput>(*result.output.bytes);
  return {output.error, result.compute_seconds, output.rows_left_out};
}

}  // namespace gradmill::job
