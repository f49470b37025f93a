#include "client/commands/prediction_job.h"

#include <optional>
#include <ostream>
#include <sstream>
#include <string>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/commands/prediction_submission.h"
#include "client/link/lookups.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/request/program_name.h"
#include "program/exit_code.h"
#include "protocol/specification_check.h"
#include "wire/description.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

/// Writes the predictions of the job that has ended. Returns the exit code.
int save(const PredictFileRequest& request, CoordinatorClient& link, const Console& console) {
  JobOutputRequest output;
  output.format = request.format;
  output.output = request.output;
  // The summary of the job is what stdout has.
  std::ostringstream nowhere;
  const Console quiet{nowhere, console.err, console.columns, console.interrupted};
  return write_predictions(output, find_job(link, request.job), link, quiet);
}

/// The version of the job of this id, if that is there and was asked for by the same name.
std::optional<std::string> earlier_version(const PredictFileRequest& request,
                                           CoordinatorClient& link) try {
  return wire::version_meant_by(request.model, find_job(link, request.job));
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return std::nullopt;
}

/// Throws Error(kInvalidInput) that names the job if its version is gone.
ServedModel model_of_job(const std::string& job,
                         const std::string& version,
                         CoordinatorClient& link) try {
  return find_served_model(link, version);
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  throw invalid_input("job " + job + " is there already, with " + version +
                      ", which is deleted; see " + program_name() + " job output " + job +
                      ", or use another --id");
}

}  // namespace

int run(const PredictFileRequest& request, CoordinatorClient& link, const Console& console) {
  check_prediction_output(request.output);
  check_is_no_part_of("--output", request.output, request.file);
  check_job_id(request.job);
  // One version for all rows, whatever becomes of the alias meanwhile.
  const std::optional<std::string> earlier = earlier_version(request, link);
  const ServedModel model = earlier ? model_of_job(request.job, *earlier, link)
                                    : use_served_model(link, request.model, console);
  const Submission submission = prepare(request, model, signature_of(link, model));
  if (!submission.notice.empty()) {
    console.tell(submission.notice);
  }
  submit(link, request.job, submission);
  if (earlier && earlier != request.model) {
    console.tell(
        "job ", request.job, " was there already, with ", *earlier, "; another --id predicts anew");
  }
  if (!request.wait) {
    show_submitted(request.job, request.format, console);
    return program::kSucceeded;
  }
  Progress progress(console.err, console.columns);
  const std::optional<FollowedJob> job =
      follow_submitted(link,
                       {.job = request.job,
                        .digest = job_digest(submission.specification),
                        .coordinator = request.coordinator},
                       progress,
                       console);
  if (!job) {
    return detach(request.job, request.coordinator, progress, console);
  }
  progress.finish();
  if (job->status.state == wire::JobState::SUCCEEDED && !request.output.empty()) {
    int code = program::kSucceeded;
    const bool is_written = tell_of_failure([&] { code = save(request, link, console); },
                                            "the predictions come also with: " + program_name() +
                                                " job output " + request.job + " --output FILE",
                                            console);
    if (code != program::kSucceeded) {
      return code;
    }
    if (!is_written) {
      static_cast<void>(show_end(*job, request.format, progress, console));
      return program::kJobFailed;
    }
  }
  const int code = show_end(*job, request.format, progress, console);
  if (code != program::kSucceeded && !request.output.empty()) {
    console.tell(request.output,
                 " is not written; what there is comes with: ",
                 program_name() + " job output ",
                 request.job);
  }
  return code;
}

int run(const SetJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = job_called(request.job, link);
  const wire::GetJobResponse job = find_job(link, id);
  if (!job.specification.__isset.prediction) {
    throw invalid_input("job " + id +
                        " trains a model; only the batch size of prediction jobs can be changed");
  }
  if (has_ended(job.status.state)) {
    throw invalid_input("job " + id + " had already ended: " + wire::word_of(job.status.state));
  }
  link.call(&Service::setBatchRows, [&](auto& ask) {
    ask.job_id = id;
    ask.batch_rows = static_cast<std::int32_t>(request.batch_rows);
  });
  if (request.format == Format::kJson) {
    wire::BatchSizeSet shown;
    shown.job_id = id;
    shown.batch_size = request.batch_rows;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << "job " << id << ": batches of " << request.batch_rows << " rows from now on\n"
                << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
