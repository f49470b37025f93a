#include "wire/promotion_convert.h"

#include "base/error.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {

VersionSummary version_summary_from(const ModelDetails& details) {
  return {.model = details.model,
          .version = unsigned_from<std::uint32_t>(details.version, "the version"),
          .file = {digest_from(details.file_sha256, "the model file's digest"),
                   static_cast<std::uint64_t>(details.file_bytes)},
          .labels = details.labels,
          .has_backbone = details.__isset.backbone,
          .job = details.job_id,
          .job_digest = details.job_digest,
          .metric = details.metric,
          .validation_key =
              details.__isset.validation_rows ? details.validation_rows + details.split : "",
          .quality_warning = from_wire(details.quality_warning),
          .suspects_leak = details.suspects_leak};
}

gradmill::JobSpecification training_job_from(const GetJobResponse& job,
                                             const VersionSummary& version) {
  if (job.status.job_digest != version.job_digest) {
    throw Error(gradmill::ErrorCode::kNotFound, "the ID of job " + version.job + " was reused");
  }
  return decode_specification(job.specification);
}

Remeasurement to_wire(const gradmill::Remeasurement& measured) {
  Remeasurement to;
  to.incumbent_version = measured.incumbent_version;
  to.candidate_metrics = measured.candidate_metrics;
  to.incumbent_metrics = measured.incumbent_metrics;
  return to;
}

gradmill::Remeasurement remeasurement_from(const Remeasurement& measured) {
  return {unsigned_from<std::uint32_t>(measured.incumbent_version, "the version"),
          measured.candidate_metrics,
          measured.incumbent_metrics};
}

}  // namespace gradmill::wire
