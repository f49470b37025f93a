#include "client/commands/prediction_fetching.h"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>
#include <sstream>
#include <string_view>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/link/lookups.h"
#include "client/report/figures.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/report/prediction_output.h"
#include "exchange/model_format.h"
#include "program/exit_code.h"
#include "wire/description.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

struct Fetched {
  std::uint64_t rows = 0;
  std::optional<double> accuracy;  // Where rows have labels.
  std::uint64_t errors = 0;        // Rows without a prediction.
  std::string errors_notice;
};

/// Of rows with labels, once there are any.
std::optional<double> accuracy_now(const std::string& job, CoordinatorClient& link) {
  const wire::PredictionStatus rows = find_job(link, job).status.prediction;
  return rows.__isset.accuracy ? std::optional(rows.accuracy) : std::nullopt;
}

/// What there is from `first_row` on, which may take a second.
JobPredictions find_predictions(CoordinatorClient& link,
                                const std::string& job,
                                const ServedModel& model,
                                std::uint64_t first_row) {
  wire::JobPredictionsRequest request;
  request.job_id = job;
  request.first_row = static_cast<std::int64_t>(first_row);
  request.rows_max = kPredictionRowsMax;
  return wire::job_predictions_from(
      link.await(
          &Service::jobPredictions,
          [&](auto& ask) { ask = request; },
          [](const auto& news) { return news.ended || news.rows > 0; }),
      request,
      model);
}

/// Writes all predictions of the job; nothing once the user interrupts.
std::optional<Fetched> fetch(const wire::JobStatus& job,
                             const ServedModel& model,
                             Format format,
                             CoordinatorClient& link,
                             std::ostream& to,
                             const std::atomic<bool>& interrupted) {
  PredictionOutput output(to, model, format);
  std::uint64_t row = 0;
  for (bool ended = false; !ended;) {
    if (interrupted) {
      return std::nullopt;
    }
    const JobPredictions news = find_predictions(link, job.job_id, model, row);
    check_same_job(job.job_id, job.submitted, news.submitted_ms);
    output.write(news.predictions.view(model.layout), news.rows);
    if (!to) {
      throw Error(ErrorCode::kFailed,
                  "the predictions cannot be written: nobody reads them, or the disk is full");
    }
    row += news.rows;
    ended = news.ended;
  }
  const std::optional<double> accuracy = accuracy_now(job.job_id, link);
  output.end(accuracy ? Metrics{{"accuracy", *accuracy}} : Metrics());
  return Fetched{row, accuracy, output.errors(), output.errors_notice()};
}

void show_saved(const JobOutputRequest& request,
                const std::string& job,
                const ServedModel& model,
                const Fetched& fetched,
                const Console& console) {
  const std::string accuracy =
      fetched.accuracy ? printed(", accuracy %.6f", *fetched.accuracy) : "";
  if (request.format == Format::kJson) {
    wire::JobPredictionsWritten shown;
    shown.job_id = job;
    shown.output = request.output;
    shown.rows = static_cast<std::int64_t>(fetched.rows);
    shown.errors = static_cast<std::int64_t>(fetched.errors);
    if (fetched.accuracy) {
      shown.__set_accuracy(*fetched.accuracy);
    }
    shown.model = model.model;
    shown.version = model.version;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << fetched.rows << " predictions are in " << plain_line(request.output) << accuracy
                << '\n'
                << std::flush;
  }
}

/// Of a job that ended without all of its predictions. Returns the exit code.
int show_incomplete(const std::string& id,
                    std::uint64_t rows,
                    const std::string& output,
                    CoordinatorClient& link,
                    const Console& console) {
  const wire::JobStatus status = find_job(link, id).status;
  console.tell("job ",
               id,
               ' ',
               wire::word_of(status.state),
               " after ",
               rows,
               " of ",
               status.prediction.rows,
               " rows",
               (output.empty() ? "" : "; " + output + " is not written"),
               (status.message.empty() ? "" : ": " + plain_line(status.message)));
  // A job that lacks rows is no success, whatever it says.
  return status.state == wire::JobState::SUCCEEDED ? program::kJobFailed
                                                   : exit_code_of(status.state);
}

/// Only what is written counts as fetched. If this does not arrive, the job is merely kept for
/// longer.
void tell_of_receipt(CoordinatorClient& link, const std::string& job, std::uint64_t rows) try {
  link.call(&Service::jobPredictions, [&](auto& ask) {
    ask.job_id = job;
    ask.first_row = static_cast<std::int64_t>(rows);
    ask.rows_max = 1;
    ask.has_all = true;
  });
} catch (const Error&) {
  return;
}

}  // namespace

void check_prediction_output(const std::string& path) {
  check_writable("--output", path);
  if (exchange::names_format(path) || exchange::is_own_model(path)) {
    throw invalid_input("--output: '" + path +
                        "' is a model, or named as one; write predictions to another file");
  }
}

int write_predictions(const JobOutputRequest& request,
                      const wire::GetJobResponse& job,
                      CoordinatorClient& link,
                      const Console& console) {
  const std::string& id = job.status.job_id;
  const ServedModel model = wire::plan_from(job.specification.prediction).model;
  check_prediction_output(request.output);
  std::ostringstream file = text_of_file();
  const std::optional<Fetched> fetched = fetch(job.status,
                                               model,
                                               request.format,
                                               link,
                                               request.output.empty() ? console.out : file,
                                               console.interrupted);
  if (!fetched) {
    return program::kDetached;
  }
  if (fetched->errors > 0) {
    console.tell(fetched->errors_notice);
  }
  if (fetched->rows != static_cast<std::uint64_t>(job.status.prediction.rows)) {
    return show_incomplete(id, fetched->rows, request.output, link, console);
  }
  if (!request.output.empty()) {
    const std::array<std::string_view, 1> parts = {file.view()};
    write_file_durably(request.output, parts);
    show_saved(request, id, model, *fetched, console);
  } else if (fetched->accuracy) {
    console.err << printed("accuracy %.6f\n", *fetched->accuracy) << std::flush;
  }
  if (console.out.flush()) {
    tell_of_receipt(link, id, fetched->rows);
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
