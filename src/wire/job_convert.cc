#include "wire/job_convert.h"

#include "base/diagnostic.h"
#include "protocol/job_status.h"
#include "wire/diagnostic_convert.h"
#include "wire/file_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {

PredictionPlan prediction_plan_of(const GetJobResponse& job) {
  const JobSpecification specification = decode_specification(job.specification);
  require_input(specification.prediction() != nullptr,
                "job " + job.status.job_id + " is not a prediction job");
  return *specification.prediction();
}

Error job_error(const JobStatus& status) {
  return gradmill::job_error(status.reason, encode_diagnostic(from_wire(status.cause)));
}

RunInfo to_wire(const gradmill::RunInfo& run) {
  RunInfo to;
  to.name = run.name;
  to.tags = run.tags;
  to.note = run.note;
  to.data = run.data;
  to.options = run.options;
  return to;
}

SubmitJobRequest to_wire(const std::string& id,
                         const JobSpecification& specification,
                         const gradmill::SubmitOptions& options) {
  SubmitJobRequest to;
  to.job_id = id;
  to.specification = encode_specification(specification);
  to.model = options.model;
  to.has_default_name = options.has_default_name;
  to.inputs = to_wire(options.inputs);
  if (options.more_inputs) {
    to.__set_more_inputs(to_wire(*options.more_inputs));
  }
  if (const gradmill::StoredOutput& output = options.output; !output.name.empty()) {
    to.__isset.output = true;
    to.output.name = output.name;
    to.output.top = static_cast<std::int32_t>(output.top);
    to.output.threshold = output.threshold;
    if (output.interval) {
      to.output.__set_interval(*output.interval);
    }
  }
  to.nodes = options.nodes;
  to.run = to_wire(options.run);
  to.priority = options.priority.level;
  to.weight = static_cast<std::int32_t>(options.priority.weight);
  return to;
}

gradmill::SubmitOptions submit_options_from(const SubmitJobRequest& request) {
  const RunInfo& run = request.run;
  gradmill::SubmitOptions options = {
      .model = request.model,
      .priority = {.level = request.priority,
                   .weight = unsigned_from<std::uint32_t>(request.weight, "the weight")},
      .inputs = file_refs_from(request.inputs),
      .nodes = request.nodes,
      .run = {run.name, run.tags, run.note, run.data, run.options},
      .has_default_name = request.has_default_name};
  if (request.__isset.more_inputs) {
    options.more_inputs = blob_from(request.more_inputs, "the list of input files");
  }
  if (const StoredOutput& output = request.output; request.__isset.output) {
    options.output = {output.name,
                      unsigned_from<std::uint32_t>(output.top, "the number of top classes"),
                      output.__isset.interval ? std::optional(output.interval) : std::nullopt,
                      output.threshold};
  }
  return options;
}

}  // namespace gradmill::wire
