#include "client/commands/job_commands.h"

#include <optional>
#include <ostream>
#include <string>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_replacement.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/commands/staging.h"
#include "client/report/json_output.h"
#include "client/report/model_output.h"
#include "client/report/output_file.h"
#include "client/request/program_name.h"
#include "client/sdk/files/model_download.h"
#include "client/sdk/link/lookups.h"
#include "wire/description.h"
#include "wire/job_convert.h"
#include "wire/json.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

void show_output(Format format,
                 const std::string& path,
                 const FollowedJob& job,
                 const wire::JobModelResponse& round,
                 const Digest& weights,
                 const Console& console) {
  if (format == Format::kText && job.is_single_fit()) {
    console.out << "saved the model to " << plain_line(path) << '\n' << std::flush;
    return;
  }
  if (format == Format::kText) {
    console.out << (job.is_ensemble() ? "saved the ensemble up to " : "saved the weights of ")
                << job.step() << ' ' << round.round << " to " << plain_line(path) << '\n'
                << std::flush;
    return;
  }
  wire::WeightsWritten shown;
  shown.job_id = job.status.job_id;
  shown.output = path;
  shown.round = round.round;
  shown.validation_error = round.validation_error;
  shown.__isset.validation_error = round.__isset.validation_error;
  shown.parameters_sha256 = wire::to_wire(weights);
  write_json(console.out, wire::to_json(shown));
}

}  // namespace

int run(const JobOutputRequest& request, CoordinatorClient& link, const Console& console) {
  if (names_file(request.output)) {
    check_writable("--output", request.output);
  }
  const std::string id = resolve_job_id(request.job, link);
  const wire::GetJobResponse details = find_job(link, id);
  if (details.status.__isset.prediction) {
    return write_predictions(request, details, link, console);
  }
  if (request.output.empty()) {
    throw invalid_input("--output is required: job " + id + " trains a model; see " +
                        program_name() + " job output --help");
  }
  check_model_output(request.output);
  if (!has_ended(details.status.state)) {
    throw invalid_input("job " + id + " is " + wire::enum_name(details.status.state) +
                        " and has no result yet; wait for it with: " + program_name() +
                        " job follow " + id + "; or cancel it to get the partially trained model");
  }
  const wire::JobStatus& status = details.status;
  const wire::JobModelResponse found = find_job_model(link, id);
  check_same_job(id, status.submitted, find_job(link, id).status.submitted);
  download_model(id, found, link, [&](const formats::ModelFile& model) {
    const bool is_complete = status.state == wire::JobState::SUCCEEDED;
    if (is_complete) {
      keep_other_model(request.output, model::ModelTarget::of(model), console);
    }
    const std::string path =
        save_output(is_complete ? request.output : partial_model_path(request.output).string(),
                    link,
                    console,
                    model);
    if (!is_complete) {
      console.notify("job ", id, ' ', wire::enum_name(status.state), ": ", status.message);
    }
    show_output(
        request.format, path, {status, {}}, found, formats::parameters_digest(model), console);
  });
  return program::kSucceeded;
}

int run(const DeleteJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = resolve_job_id(request.job, link);
  link.call(&Service::deleteJob, [&](auto& rpc_request) { rpc_request.job_id = id; });
  if (request.format == Format::kJson) {
    wire::JobDeleted shown;
    shown.job_id = id;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << "job " << id << ": deleted\n" << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
