#include "client/commands/prediction_fetching.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>
#include <sstream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "client/commands/item_input.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_input.h"
#include "client/commands/staging.h"
#include "client/link/lookups.h"
#include "client/report/formatting.h"
#include "client/report/item_output.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/report/prediction_output.h"
#include "model/exchange/model_format.h"
#include "table/read/formats/parquet_writer.h"
#include "wire/description.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

struct Fetched {
  std::uint64_t rows = 0;
  std::optional<double> accuracy;  // Set if the rows are labelled.
  std::uint64_t errors = 0;        // Rows without a prediction.
  std::string errors_notice;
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

/// Returns the column names of a model's training table, or generic names if the model was deleted.
table::Header header_of(const ServedModel& model, CoordinatorClient& link) try {
  return model::Signature::of(fetch_model(link, model.file), reference_of(model)).encoder.header();
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return model::Signature::plain(model).encoder.header();
}

/// Downloads a job's passed-through columns. They are input data, which viewers may not read.
RowDetails fetch_row_details(const BlobRef& blob,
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

void write_update(PredictionOutput& output,
                  const JobPredictions& update,
                  const ServedModel& model) {
  output.write(update.predictions.view(model.layout), update.rows);
}

void write_update(ItemOutput& output, const JobPredictions& update, const ServedModel& model) {
  if (update.names.size() != update.rows) {
    throw mismatched_response();
  }
  output.write(update.predictions.view(model.layout), update.names);
}

/// Streams all of the job's predictions through `output`, which writes to `to`. Returns nullopt if
/// the user interrupts.
template <class Output>
std::optional<Fetched> fetch_into(Output output,
                                  const wire::JobStatus& job,
                                  const ServedModel& model,
                                  CoordinatorClient& link,
                                  const std::ostream& to,
                                  const std::atomic<bool>& interrupted) {
  std::uint64_t row = 0;
  for (bool ended = false; !ended;) {
    if (interrupted) {
      return std::nullopt;
    }
    const JobPredictions update = find_predictions(link, job.job_id, model, row);
    check_same_job(job.job_id, job.submitted, update.submitted_ms);
    write_update(output, update, model);
    if (!to) {
      throw Error(ErrorCode::kFailed,
                  "cannot write the predictions: the pipe is closed or the disk is full");
    }
    row += update.rows;
    ended = update.ended;
  }
  const std::optional<double> accuracy = fetch_accuracy(job.job_id, link);
  output.end(accuracy ? Metrics{{"accuracy", *accuracy}} : Metrics());
  return Fetched{row, accuracy, output.errors(), output.errors_notice()};
}

std::optional<Fetched> fetch(const wire::JobStatus& job,
                             const PredictionPlan& plan,
                             const JobOutputRequest& request,
                             CoordinatorClient& link,
                             std::ostream& to,
                             const Console& console) {
  const ServedModel& model = plan.model;
  const auto rows = static_cast<std::uint64_t>(job.prediction.rows);
  const auto into = [&](auto output) {
    return fetch_into(std::move(output), job, model, link, to, console.interrupted);
  };
  if (takes_items(model)) {
    reject_row_options({.interval = request.interval}, request.output);
    return into(
        ItemOutput(to, model, item_format(request.output, request.format), request.top, rows));
  }
  reject_item_options({.top = request.top}, request.output, model);
  const PredictionFormat format = prediction_format(request.output, request.format);
  PredictionContext context;
  if (format == PredictionFormat::kCsv || format == PredictionFormat::kParquet ||
      model.layout.target_count > 1) {
    context.header = header_of(model, link);
  }
  if (request.interval) {
    context.intervals.emplace(fetch_model(link, model.file), *request.interval);
  }
  if (plan.row_details) {
    context.details = fetch_row_details(*plan.row_details, rows, link, console);
  }
  return into(PredictionOutput(to, model, format, std::move(context)));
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

/// Acknowledges that the predictions were written, so that the job can be garbage-collected early.
/// Errors are ignored: the job is then simply retained for longer.
void acknowledge_predictions(CoordinatorClient& link,
                             const std::string& job,
                             std::uint64_t rows) try {
  link.call(&Service::jobPredictions, [&](auto& rpc_request) {
    rpc_request.job_id = job;
    rpc_request.first_row = static_cast<std::int64_t>(rows);
    rpc_request.rows_max = 1;
    rpc_request.acknowledge = true;
  });
} catch (const Error&) {
  return;
}

}  // namespace

void check_prediction_output(const std::string& path) {
  if (!names_file(path)) {
    return;
  }
  for (const char* extension :
       {".xlsx", ".xls", ".jsonl", ".ndjson", ".arrow", ".feather", ".zip", ".gz"}) {
    if (path.ends_with(extension)) {
      throw invalid_input(std::string("--output: predictions cannot be written as ") + extension +
                          "; use .csv or .parquet");
    }
  }
  check_writable("--output", path);
  if (table::is_parquet_path(path)) {
    table::check_parquet_support();
  }
  if (exchange::has_model_extension(path) || exchange::is_gradmill_model(path)) {
    throw invalid_input("--output: '" + path +
                        "' is a model or has a model extension; write predictions to another file");
  }
}

int write_predictions(const JobOutputRequest& request,
                      const wire::GetJobResponse& job,
                      CoordinatorClient& link,
                      const Console& console) {
  const std::string& id = job.status.job_id;
  const PredictionPlan plan = wire::plan_from(job.specification.prediction);
  const ServedModel& model = plan.model;
  check_prediction_output(request.output);
  std::ostringstream file = make_file_buffer();
  const std::optional<Fetched> fetched = fetch(
      job.status, plan, request, link, names_file(request.output) ? file : console.out, console);
  if (!fetched) {
    return program::kDetached;
  }
  if (fetched->errors > 0) {
    takes_items(model) ? console.print_line(fetched->errors_notice)
                       : console.notify(fetched->errors_notice);
  }
  if (fetched->rows != static_cast<std::uint64_t>(job.status.prediction.rows)) {
    return show_incomplete(id, fetched->rows, request.output, link, console);
  }
  if (names_file(request.output)) {
    const std::string path = save_output(request.output, link, console, file.view());
    show_saved(request.format, path, id, model, *fetched, console);
  } else if (fetched->accuracy) {
    console.err << fmt::format("accuracy {:.6f}\n", *fetched->accuracy) << std::flush;
  }
  if (console.out.flush()) {
    acknowledge_predictions(link, id, fetched->rows);
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
