#include "client/report/prediction_report.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/metric_output.h"

namespace gradmill::client {

using nlohmann::ordered_json;

std::string model_text(const wire::PredictionStatus& job) {
  return job.model.empty() ? "" : job.model + '@' + std::to_string(job.version);
}

ordered_json job_to_json(ordered_json job) {
  const ordered_json prediction = job.at("prediction");
  job.erase("prediction");
  job.erase("finished");  // Each command formats the round reports itself.
  job.erase("revision");  // An internal cursor for long polling.
  if (job.contains("metrics")) {
    job["metrics"] = metrics_to_json(job["metrics"].get<Metrics>());
  }
  if (!prediction.is_null()) {
    for (const char* const training_field : {"round",
                                             "rounds",
                                             "shards",
                                             "shards_done",
                                             "fits",
                                             "best_round",
                                             "validation_error",
                                             "parameters_sha256",
                                             "parameters_bytes",
                                             "seconds_per_epoch",
                                             "items",
                                             "items_done",
                                             "registered",
                                             "champion",
                                             "leaderboard",
                                             "metric_name",
                                             "metrics",
                                             "quality_warning"}) {
      job.erase(training_field);
    }
    job.update(prediction);
  }
  return job;
}

ordered_json plan_to_json(const JobSpecification& job) {
  const PredictionPlan& plan = *job.prediction();
  ordered_json json;
  json["model"] = plan.model.model;
  json["version"] = plan.model.version;
  json["model_sha256"] = plan.model.file.digest.hex();
  json["features"] = plan.model.features;
  json["labels"] = plan.model.labels;
  json["labelled"] = plan.labelled;
  json["batch_size"] = plan.batch_rows;
  json["rows_sha256"] = ordered_json::array();
  for (const BlobRef& shard : job.shards) {
    json["rows_sha256"].push_back(shard.digest.hex());
  }
  return json;
}

std::string prediction_summary(const wire::JobStatus& job) {
  return std::to_string(job.prediction.rows_done) + " rows predicted in " +
         fmt::format("{:.2f} s", job.seconds) +
         (job.prediction.__isset.accuracy
              ? fmt::format(", accuracy {:.6f}", job.prediction.accuracy)
              : "") +
         (job.prediction.__isset.output ? ", saved to " + plain_line(job.prediction.output) : "");
}

}  // namespace gradmill::client
