#include "client/commands/prediction_fetching.h"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "base/spilled_bytes.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/commands/prediction_output.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "client/sdk/link/lookups.h"
#include "model/drift.h"
#include "model/input_counts.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/stored_output.h"
#include "wire/description.h"
#include "wire/job_convert.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

struct Fetched {
  std::uint64_t rows = 0;
  std::optional<double> accuracy;  // Set if the rows are labelled.
  std::uint64_t errors = 0;        // Rows without a prediction.
};

/// Fetches the job's accuracy so far, or nullopt if no labelled row has been predicted.
std::optional<double> fetch_accuracy(const std::string& job, CoordinatorClient& link) {
  const wire::PredictionStatus rows = find_job(link, job).status.prediction;
  return rows.__isset.accuracy ? std::optional(rows.accuracy) : std::nullopt;
}

/// Fetches the predictions from `first_row` on, waiting up to a second for new ones.
JobPredictions find_predictions(CoordinatorClient& link,
                                const std::string& job,
                                const ServedModel& model,
                                std::uint64_t first_row) {
  wire::JobPredictionsRequest request;
  request.job_id = job;
  request.first_row = static_cast<std::int64_t>(first_row);
  request.rows_max = kPredictionRowsMax;
  return wire::job_predictions_from(
      link.long_poll(
          &Service::jobPredictions,
          [&](auto& rpc_request) { rpc_request = request; },
          [](const auto& update) { return update.ended || update.rows > 0; }),
      request,
      model);
}

/// Downloads a job's passed-through columns. They are input data, which viewers may not read.
pipeline::RowDetails fetch_row_details(const BlobRef& blob,
                                       std::uint64_t rows,
                                       CoordinatorClient& link,
                                       const Console& console) try {
  return {link.get_blob(blob).bytes, rows};
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotAllowed) {
    throw;
  }
  console.notify("the input columns are omitted: reading them requires the operator role");
  return {};
}

/// Prints why a job waits for nodes, unless that is still `last_notice`.
void report_missing_nodes(const std::string& job,
                          std::string& last_notice,
                          CoordinatorClient& link,
                          const Console& console) {
  const wire::JobStatus status = find_job(link, job).status;
  if (std::exchange(last_notice, status.notice) != status.notice && status.waits_for_nodes) {
    console.notify("job ", job, ": ", status.notice);
  }
}

/// Streams all of the job's predictions to stdout or into `file`. Returns nullopt if the user
/// interrupts.
std::optional<Fetched> fetch(const wire::JobStatus& job,
                             const PredictionPlan& plan,
                             const JobOutputRequest& request,
                             CoordinatorClient& link,
                             Spool& file,
                             const Console& console) {
  const ServedModel& model = plan.model;
  reject_item_options({.top = request.top}, request.output, model);
  const auto threshold = pipeline::Threshold::parse(request.threshold, model);
  pipeline::OutputOptions options = {
      .format = format_of_path(request.output).value_or(printed_format(request.format)),
      .has_names = pipeline::takes_items(model),
      .top = request.top,
      .rows = static_cast<std::uint64_t>(job.prediction.rows)};
  if (request.interval) {
    options.intervals.emplace(fetch_model(link, model.file), *request.interval);
  }
  if (plan.row_details) {
    options.details = fetch_row_details(*plan.row_details, options.rows, link, console);
  }
  const model::Signature signature = signature_of(link, model);
  const pipeline::OutputNames names(model, signature.encoder.header());
  options.is_for_terminal = console.is_out_terminal && request.output.empty();
  pipeline::PredictionWriter writer(
      names, std::move(options), prediction_sink(request.output, file, console));
  InputCounts::Column predicted{};
  std::string last_notice;
  for (bool ended = false; !ended;) {
    if (console.interrupted) {
      return std::nullopt;
    }
    JobPredictions update = find_predictions(link, job.job_id, model, writer.rows());
    check_same_job(job.job_id, job.submitted, update.submitted_ms);
    if (pipeline::takes_items(model) && update.names.size() != update.rows) {
      throw mismatched_response();
    }
    model::count_predictions(
        signature.training.prediction, update.predictions.view(model.layout), predicted);
    if (threshold) {
      threshold->apply(update.predictions, model.layout);
    }
    writer.write(update.predictions.view(model.layout), update.names);
    if (!console.out) {
      throw Error(ErrorCode::kFailed,
                  "cannot write the predictions: the pipe is closed or the disk is full");
    }
    ended = update.ended;
    if (!ended && update.rows == 0) {
      report_missing_nodes(job.job_id, last_notice, link, console);
    }
  }
  // The job has measured the model's own decision.
  const std::optional<double> accuracy =
      threshold ? std::nullopt : fetch_accuracy(job.job_id, link);
  Diagnostics drift;
  model::add_prediction_drift_warning(signature.training, predicted, "", drift);
  const Diagnostics warnings = writer.warnings(drift);
  writer.finish(warnings, metric_members(accuracy ? Metrics{{"accuracy", *accuracy}} : Metrics()));
  console.warn(warnings);
  return Fetched{writer.rows(), accuracy, writer.errors()};
}

void show_saved(Format format,
                const std::string& path,
                const std::string& job,
                const ServedModel& model,
                const Fetched& fetched,
                const Console& console) {
  const std::string accuracy =
      fetched.accuracy ? fmt::format(", accuracy {:.6f}", *fetched.accuracy) : "";
  if (format == Format::kJson) {
    wire::JobPredictionsWritten shown;
    shown.job_id = job;
    shown.output = path;
    shown.rows = static_cast<std::int64_t>(fetched.rows);
    shown.errors = static_cast<std::int64_t>(fetched.errors);
    if (fetched.accuracy) {
      shown.__set_accuracy(*fetched.accuracy);
    }
    shown.model = model.model;
    shown.version = model.version;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << fetched.rows << " predictions saved to " << plain_line(path) << accuracy << '\n'
                << std::flush;
  }
}

/// Reports that the job ended before predicting every row. Returns the exit code.
int show_incomplete(const std::string& id,
                    std::uint64_t rows,
                    const std::string& output,
                    CoordinatorClient& link,
                    const Console& console) {
  const wire::JobStatus status = find_job(link, id).status;
  console.notify("job ",
                 id,
                 ' ',
                 wire::enum_name(status.state),
                 " after ",
                 rows,
                 " of ",
                 status.prediction.rows,
                 " rows",
                 (names_file(output) ? "; " + output + " was not written" : ""),
                 (status.message.empty() ? "" : ": " + plain_line(status.message)));
  // Missing rows are a failure even if the job's state is `succeeded`.
  return status.state == wire::JobState::SUCCEEDED ? program::kJobFailed
                                                   : exit_code_of(status.state);
}

/// Saves or prints a file that a job has written.
void download_written_file(const pipeline::PredictionFile& file,
                           const JobOutputRequest& request,
                           CoordinatorClient& link,
                           const Console& console) {
  require_input(request.top == 0 && !request.interval && request.threshold.empty(),
                "the job has already written its output; give --threshold, --top and --interval "
                "when you submit it");
  require_input(
      format_of_path(request.output) ==
          (file.is_parquet ? pipeline::OutputFormat::kParquet : pipeline::OutputFormat::kCsv),
      std::string("the job has written a file; fetch it with --output FILE.") +
          (file.is_parquet ? "parquet" : "csv"));
  std::vector<SharedBytes> chunks;
  std::vector<std::string_view> views;
  for (const BlobRef& ref : file.chunks) {
    const Blob chunk = link.get_blob(ref);
    if (names_file(request.output)) {
      views.push_back(*chunks.emplace_back(share_or_spill(std::string(*chunk.bytes))));
    } else if (!(console.out << *chunk.bytes)) {
      throw Error(ErrorCode::kFailed,
                  "cannot write the predictions: the pipe is closed or the disk is full");
    }
  }
  if (names_file(request.output)) {
    write_file_durably(request.output, views);
  }
}

/// Saves the file that a job has written. Returns the exit code.
int save_written_file(const JobOutputRequest& request,
                      const wire::GetJobResponse& job,
                      const ServedModel& model,
                      CoordinatorClient& link,
                      const Console& console) {
  const std::string& id = job.status.job_id;
  if (!job.__isset.output) {
    console.notify(
        "job ", id, " has a file only once it succeeds; see: ", program_name(), " job follow ", id);
    return program::kJobFailed;
  }
  const auto file = pipeline::PredictionFile::decode(
      *link.get_blob(wire::blob_from(job.output, "the job's output")).bytes);
  download_written_file(file, request, link, console);
  console.warn(file.warnings);
  const auto rows = static_cast<std::uint64_t>(job.status.prediction.rows);
  if (names_file(request.output)) {
    show_saved(request.format,
               request.output,
               id,
               model,
               {rows, fetch_accuracy(id, link), file.errors},
               console);
  }
  if (console.out.flush()) {
    acknowledge_predictions(link, id, rows);
  }
  return program::kSucceeded;
}

}  // namespace

int write_predictions(const JobOutputRequest& request,
                      const wire::GetJobResponse& job,
                      CoordinatorClient& link,
                      const Console& console) {
  const std::string& id = job.status.job_id;
  const PredictionPlan plan = wire::prediction_plan_of(job);
  const ServedModel& model = plan.model;
  require_input(!is_s3_url(job.status.prediction.output),
                "job " + id + " has written its predictions to " +
                    plain_line(job.status.prediction.output) + "; read them there");
  require_input(!is_remote_output(request.output),
                "--output: only the job itself stores its predictions; give --output " +
                    request.output +
                    " when you submit it, or write a local file and upload it with " +
                    program_name() + " file put");
  check_prediction_output(request.output);
  // Writing the rows again would ignore the job's own options. Embeddings have none.
  if (plan.source || (job.__isset.output && !job.status.prediction.output.contains(".npy@"))) {
    return save_written_file(request, job, model, link, console);
  }
  Spool file;
  const std::optional<Fetched> fetched = fetch(job.status, plan, request, link, file, console);
  if (!fetched) {
    return program::kDetached;
  }
  if (fetched->rows != static_cast<std::uint64_t>(job.status.prediction.rows)) {
    return show_incomplete(id, fetched->rows, request.output, link, console);
  }
  if (pipeline::takes_items(model) && fetched->errors == fetched->rows) {
    console.notify("job ", id, " has no usable image or text");
    return program::kUsage;
  }
  if (names_file(request.output)) {
    produce_file_durably(request.output, [&](const PartWriter& write) { file.replay(write); });
    show_saved(request.format, request.output, id, model, *fetched, console);
  } else if (fetched->accuracy) {
    console.err << fmt::format("accuracy {:.6f}\n", *fetched->accuracy) << std::flush;
  }
  if (console.out.flush()) {
    acknowledge_predictions(link, id, fetched->rows);
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
