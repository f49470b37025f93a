#include "wire/promotion_convert.h"

#include <algorithm>

#include "base/error.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {

VersionSummary version_summary_from(const ModelDetails& details) {
  Metrics metrics = details.metrics;
  if (details.__isset.validation_error) {  // Older versions recorded no other metric.
    metrics.emplace(details.labels.empty() ? "rmse" : "error", details.validation_error);
  }
  return {.model = details.model,
          .version = unsigned_from<std::uint32_t>(details.version, "the version"),
          .file = {digest_from(details.file_sha256, "the model file's digest"),
                   static_cast<std::uint64_t>(details.file_bytes)},
          .labels = details.labels,
          .has_backbone = details.__isset.backbone,
          .positive_class = details.positive_class,
          .job = details.job_id,
          .job_digest = details.job_digest,
          .metric = details.metric,
          .metrics = metrics,
          .validation_key =
              details.__isset.validation_rows ? details.validation_rows + details.split : "",
          .quality_warning = from_wire(details.quality_warning),
          .suspects_leak = details.suspects_leak,
          .is_optimistic =
              std::ranges::contains(details.warnings, "optimistic_validation", &Diagnostic::code)};
}

gradmill::JobSpecification training_job_from(const GetJobResponse& job,
                                             const VersionSummary& version) {
  if (job.status.job_digest != version.job_digest) {
    throw Error(gradmill::ErrorCode::kNotFound, "the ID of job " + version.job + " was reused");
  }
  return decode_specification(job.specification);
}

}  // namespace gradmill::wire
