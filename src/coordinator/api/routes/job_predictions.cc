#include "coordinator/api/routes/routes.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_writer.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::coordinator::web {
namespace {

/// Collects up to `rows` finished predictions, which may span several output blobs.
JobPredictions known_predictions(const Call& call,
                                 const wire::JobStatus& job,
                                 std::uint64_t first_row,
                                 std::uint32_t rows) {
  JobPredictions all;
  all.first_row = first_row;
  for (bool has_more = true; has_more && all.rows < rows;) {
    const JobPredictions part = call.backend.coordinator.jobs().predictions(
        job.job_id, first_row + all.rows, rows - all.rows, {});
    if (part.submitted_ms != job.submitted) {
      throw Error(ErrorCode::kNotFound,
                  "job '" + job.job_id + "' was deleted and its ID has been reused");
    }
    all.predictions.classes += part.predictions.classes;
    all.predictions.values += part.predictions.values;
    all.names.insert(all.names.end(), part.names.begin(), part.names.end());
    all.rows += part.rows;
    all.ended = part.ended;
    has_more = part.rows > 0 && !part.ended;
  }
  return all;
}

/// Returns the names for a job's output. The classes of a multi-label model are only in its file.
table::Header job_output_header(const Call& call, const ServedModel& version) {
  try {
    if (version.layout.target_count > 1) {
      return call.backend.predictor.signature(version)->encoder.header();
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {  // The output outlives a deleted model.
      throw;
    }
  }
  return {};
}

http::Response job_output(Call& call, const wire::JobOutputRequest& request) {
  const wire::GetJobResponse job = call.backend.coordinator.jobs().details(request.job_id);
  if (!job.status.__isset.prediction) {
    throw invalid_input("job '" + request.job_id + "' is not a prediction job");
  }
  const auto version = std::make_shared<ServedModel>(wire::prediction_plan_of(job).model);
  TableModel model = rest::describe_outputs(version, job_output_header(call, *version));
  if (request.__isset.interval) {
    model = rest::with_intervals(std::move(model),
                                 call.backend.predictor.intervals(*version, request.interval));
  }
  const auto rows = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      rest::kResponseBytesMax / model.json_row_bytes, 1, wire::rows_max_from(request.rows_max)));
  call.exchange.reserve_memory(rows * model.json_row_bytes);
  JobPredictions known =
      known_predictions(call,
                        job.status,
                        wire::unsigned_from<std::uint64_t>(request.first_row, "the first row"),
                        rows);
  if (const auto threshold = pipeline::Threshold::parse(request.threshold, *version)) {
    threshold->apply(known.predictions, version->layout);
  }
  if (request.acknowledge && known.ended && call.principal.role >= Role::OPERATOR) {
    call.backend.coordinator.results().note_taken(request.job_id);
  }
  nlohmann::ordered_json page = {{"next_row", nullptr}};
  if (!known.ended) {
    page["next_row"] = known.first_row + known.rows;
  }
  if (!known.names.empty()) {
    page["names"] = known.names;
  }
  http::Response response = {.type = kJson};
  pipeline::PredictionWriter writer(model.outputs,
                                    {.intervals = model.intervals},
                                    [&](std::string_view bytes) { response.body += bytes; });
  writer.write(known.predictions.view(version->layout));
  // The submission returned the other warnings.
  writer.finish(RowWarnings(known.predictions.view(version->layout)).appended_to({}),
                json_line(page));
  return response;
}

}  // namespace

Routes job_prediction_routes() {
  return {
      route("GET /api/v1/jobs/{job_id}/predictions",
            "jobPredictions",
            "Get a prediction job's output so far, in input order.",
            job_output)
          .returning({kJson, "Predictions"}),
  };
}

}  // namespace gradmill::coordinator::web
