// A fake coordinator with scripted responses.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "client/commands/commands.h"
#include "client/fake_timer.h"
#include "client/sdk/link/coordinator_client.h"
#include "model/formats/model_file.h"
#include "net/rpc/blob_transfer.h"
#include "protocol/fault_settings.h"
#include "protocol/job_specification.h"
#include "protocol/prediction.h"
#include "protocol/submit_options.h"
#include "wire/fault_convert.h"
#include "wire/garbage_convert.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {

/// Pops the next scripted response. The last response is repeated forever.
template <class T>
T next_of(std::deque<T>& responses) {
  T answer = responses.front();
  if (responses.size() > 1) {
    responses.pop_front();
  }
  return answer;
}

/// Parses a command line after appending a dummy --coordinator.
inline Request request_of(std::vector<std::string> words) {
  words.insert(words.end(), {"--coordinator", "h:1"});
  return parse_request(words).value();
}

/// The data that the fake returns from getJob().
struct FakeJob {
  wire::JobStatus status;
  JobSpecification specification;
  std::vector<std::int64_t> shard_rows;
};

/// Records requests and returns the responses that the test has stored in its public members.
class FakeCoordinator final : public wire::CoordinatorServiceNull, public CallChannel {
 public:
  /// Starts with a minimal valid job and model.
  FakeCoordinator() {
    details.specification.shards = {make_blob("shard").ref};
    details.specification.training().validation = details.specification.shards;
    details.specification.rounds()->rounds = 1;
    details.specification.rounds()->rule.topology.units = {2, 3};
    details.specification.rounds()->rule.epochs = 1;
    details.specification.rounds()->rule.learning_rate = 1;
    model_details.model = "m";
    model_details.version = 1;
    model_details.created = 1;
    model_details.outputs = 3;
    model_details.labels = {"a", "b", "c"};
    model_details.file_sha256.resize(Digest::kBytes);
    model_details.parameters_sha256.resize(Digest::kBytes);
  }
  /// Returns a client that is connected to this fake.
  [[nodiscard]] CoordinatorClient& client() { return client_; }

  [[nodiscard]] bool reached() const override { return is_reached; }
  void call(std::chrono::milliseconds /*deadline*/, const Call& call) override {
    if (!is_reached) {
      throw Error(ErrorCode::kUnreachable, "no answer");
    }
    wire::untranslate("", [&] { call(*this); });
  }
  [[nodiscard]] bool is_alive(std::chrono::milliseconds /*deadline*/) override { return true; }
  void drop() noexcept override {}
  void interrupt() override {}

  void submitJob(wire::SubmitJobResponse& response,
                 const wire::SubmitJobRequest& request) override {
    submitted_id = request.job_id;
    submission_calls.insert(request.call_id);
    submit_options = wire::submit_options_from(request);
    specification = decode_specification(request.specification);
    ++submits;
    if (loses_submission) {
      throw Error(ErrorCode::kUnreachable, "no answer");
    }
    response.job_id = request.job_id;
    for (const BlobRef& blob : specification.blobs()) {
      if (!blobs.contains(blob.digest)) {
        response.missing.push_back(wire::to_wire(blob.digest));
      }
    }
  }

  void followJob(wire::JobStatus& response, const wire::FollowJobRequest& request) override {
    if (gone) {
      throw Error(ErrorCode::kNotFound, "there is no job " + request.job_id);
    }
    if (is_lost) {
      throw Error(ErrorCode::kUnreachable, "connection refused");
    }
    queries.push_back(request);
    before_end();
    response = next_of(responses);
    std::erase_if(response.finished, [&](const wire::RoundReport& round) {
      return round.round <= request.rounds_known;
    });
    response.job_id = request.job_id;
  }

  void controlJob(wire::ControlJobResponse& response,
                  const wire::ControlJobRequest& request) override {
    call_ids.insert(request.call_id);
    calls.push_back("control " + request.job_id + ' ' +
                    std::to_string(static_cast<int>(wire::command_from(request.command))) + ' ' +
                    std::to_string(request.wait_ms));
    before_control();
    response = next_of(controls);
    response.job_id = request.job_id;
  }

  void listJobs(wire::ListJobsResponse& response, const wire::ListJobsRequest& request) override {
    calls.push_back("jobs " + std::to_string(request.limit));
    const auto limit = static_cast<std::size_t>(request.limit);
    response.jobs = summaries;
    if (limit > 0 && limit < summaries.size()) {
      response.jobs.resize(limit);
    }
  }

  void getJob(wire::GetJobResponse& response, const wire::GetJobRequest& request) override {
    calls.push_back("job " + request.job_id);
    response.status = details.status;
    response.shard_rows = details.shard_rows;
    response.specification = encode_specification(details.specification);
  }
  void jobModel(wire::JobModelResponse& response, const wire::GetJobRequest& request) override {
    if (!make_model) {
      throw Error(ErrorCode::kNotFound, "job " + request.job_id + " has no model");
    }
    const Blob file = make_blob(std::string(*formats::encode_model_file(make_model())));
    blobs[file.ref.digest] = file;
    response = job_model;
    response.file = wire::to_wire(file.ref);
  }

  void explainJob(wire::ExplainJobResponse& response,
                  const wire::ExplainJobRequest& request) override {
    calls.push_back("explain " + request.job_id);
    response = explanation;
    response.job_id = request.job_id;
  }

  void setScheduling(wire::SetSchedulingResponse& response,
                     const wire::SetSchedulingRequest& request) override {
    mode_set = wire::scheduling_from(request.mode);
    calls.push_back("schedule " + std::string(name_of(mode_set)));
    response.mode = request.mode;
  }

  void getScheduling(wire::GetSchedulingResponse& response,
                     const wire::GetSchedulingRequest& /*request*/) override {
    calls.emplace_back("scheduling");
    response.mode = wire::to_wire(mode_set);
  }

  void jobLogs(wire::JobLogsResponse& response, const wire::JobLogsRequest& request) override {
    calls.push_back("logs " + request.job_id + ' ' + std::to_string(request.after) + ' ' +
                    std::to_string(request.wait_ms));
    response = next_of(log);
  }

  void jobPredictions(wire::JobPredictionsResponse& response,
                      const wire::JobPredictionsRequest& request) override {
    if (request.acknowledge) {
      ++receipts;
      return;
    }
    calls.push_back("predictions " + request.job_id + ' ' + std::to_string(request.first_row) +
                    ' ' + std::to_string(request.rows_max) + ' ' + std::to_string(request.wait_ms));
    response = wire::to_wire(next_of(predicted));
    response.first_row = request.first_row;
  }

  void setBatchRows(wire::SetBatchRowsResponse& response,
                    const wire::SetBatchRowsRequest& request) override {
    calls.push_back("set " + request.job_id + ' ' + std::to_string(request.batch_rows));
    response.job_id = request.job_id;
  }

  void jobStatistics(wire::JobStatisticsResponse& response,
                     const wire::JobStatisticsRequest& request) override {
    calls.push_back("job statistics " + request.job_id);
    response = statistics_of_job;
    response.job_id = request.job_id;
  }

  void modelStatistics(wire::ModelStatisticsResponse& response,
                       const wire::ModelStatisticsRequest& request) override {
    calls.push_back("model statistics " + request.reference);
    response = statistics_of_model;
  }

  void deleteJob(wire::DeleteJobResponse& response,
                 const wire::DeleteJobRequest& request) override {
    calls.push_back("remove " + request.job_id);
    response.job_id = request.job_id;
  }

  void collectGarbage(wire::CollectGarbageResponse& response,
                      const wire::CollectGarbageRequest& request) override {
    const std::optional<Retention> rule = wire::retention_from(request);
    calls.push_back(
        std::string("collect") + (request.dry_run ? " dry" : "") +
        (rule ? ' ' + std::to_string(rule->jobs) + ' ' + std::to_string(rule->age.count()) : ""));
    response = garbage;
    response.dry_run = request.dry_run;
  }

  void listModels(wire::ListModelsResponse& response,
                  const wire::ListModelsRequest& request) override {
    calls.push_back("models " + request.model);
    response.models = all_models;
  }

  void getModel(wire::GetModelResponse& response, const wire::GetModelRequest& request) override {
    calls.push_back("model " + request.reference);
    response.model = model_details;
  }

  void importModel(wire::ImportModelResponse& response,
                   const wire::ImportModelRequest& request) override {
    const BlobRef file = wire::blob_from(request.file, "the file");
    calls.push_back("import " + request.model +
                    (blobs.contains(file.digest) ? "" : " without its file"));
    response.model = request.model;
    response.version = 3;
  }

  void promoteModel(wire::PromoteModelResponse& response,
                    const wire::PromoteModelRequest& request) override {
    calls.push_back("promote " + request.reference + ' ' + request.alias_name +
                    (request.force ? " by force" : ""));
    response.move = alias_move;
  }

  void rollbackModel(wire::RollbackModelResponse& response,
                     const wire::RollbackModelRequest& request) override {
    calls.push_back("roll back " + request.model + ' ' + request.alias_name + ' ' +
                    std::to_string(request.from_version));
    response.move = alias_move;
  }

  void deleteModel(wire::DeleteModelResponse& /*response*/,
                   const wire::DeleteModelRequest& request) override {
    calls.push_back("delete " + request.model + ' ' + std::to_string(request.version));
  }

  void listNodes(wire::ListNodesResponse& response,
                 const wire::ListNodesRequest& /*request*/) override {
    response.nodes = all_nodes;
  }

  void addNode(wire::AddNodeResponse& response, const wire::AddNodeRequest& request) override {
    calls.push_back("add " +
                    Address{request.host, static_cast<std::uint16_t>(request.port)}.text());
    response.node = next_of(node_responses);
  }

  void removeNode(wire::RemoveNodeResponse& response,
                  const wire::RemoveNodeRequest& request) override {
    call_ids.insert(request.call_id);
    calls.push_back("remove " +
                    Address{request.host, static_cast<std::uint16_t>(request.port)}.text() + ' ' +
                    std::to_string(request.wait_ms));
    response.node = next_of(node_responses);
  }

  void getCoordinator(wire::CoordinatorStatus& response,
                      const wire::GetCoordinatorRequest& /*request*/) override {
    response = coordinator_status;
  }

  void setFaults(wire::SetFaultsResponse& response,
                 const wire::SetFaultsRequest& request) override {
    calls.emplace_back("set faults");
    fault_target = wire::fault_target_from(request);
    fault_settings = wire::faults_from(request.faults);
    response.reports = fault_reports;
  }

  void listFaults(wire::ListFaultsResponse& response,
                  const wire::ListFaultsRequest& /*request*/) override {
    response.reports = fault_reports;
  }

  void servedModel(wire::ServedModelResponse& response,
                   const wire::ServedModelRequest& request) override {
    calls.push_back("served model " + request.model);
    response = wire::to_wire(served);
  }

  /// Predicts each row's first feature as its class, with probability 1. A row whose first feature
  /// is not a valid class index gets no prediction.
  void predict(wire::PredictResponse& response, const wire::PredictRequest& request) override {
    const RawRows rows = wire::rows_from(request.rows);
    calls.push_back("predict " + request.model + ' ' + std::to_string(rows.rows) +
                    (rows.elements == ElementType::kByte ? " bytes" : " floats"));
    ModelPredictions answer{.model = served.model, .version = served.version, .rows = {}};
    answer.file = next_of(files);
    const ml::RowsView view = view_of(rows);
    for (std::size_t row = 0; row < rows.rows; ++row) {
      const auto feature = std::visit(
          [&](const auto* values) { return static_cast<float>(values[row * rows.features]); },
          view.values);
      const bool is_class = feature >= 0 && feature < 65'536;
      const auto index = static_cast<std::uint16_t>(is_class ? feature : 0);
      const float sure = is_class ? 1 : std::numeric_limits<float>::quiet_NaN();
      answer.rows.classes.append(reinterpret_cast<const char*>(&index), sizeof index);
      answer.rows.values.append(reinterpret_cast<const char*>(&sure), sizeof sure);
    }
    response = wire::to_wire(std::move(answer));
  }

  void putBlob(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) override {
    const BlobRef ref = wire::blob_from(request.blob, "the blob");
    response.digest = request.blob.digest;
    if (std::optional<Blob> blob =
            receiver_.add(ref, static_cast<std::uint64_t>(request.offset), request.data)) {
      blobs[ref.digest] = *std::move(blob);
      response.received = request.blob.bytes;
    } else {
      response.received = static_cast<std::int64_t>(receiver_.received());
    }
  }

  void getBlob(wire::GetBlobResponse& response, const wire::GetBlobRequest& request) override {
    before_fetch();
    const auto found = blobs.find(wire::blob_from(request.blob, "the blob").digest);
    if (found == blobs.end()) {
      throw Error(ErrorCode::kNotFound, "the blob is gone");
    }
    wire::fill_chunk(response, request, found->second);
    response.digest = request.blob.digest;
  }

  std::vector<std::string> calls;  ///< A log of most calls, with their arguments.
  std::set<std::string> call_ids;  ///< The idempotency keys of polled commands.
  ServedModel served;
  std::deque<Digest> files = {Digest{}};  ///< The model digests that predict() reports.
  std::function<void()> before_fetch = [] {};
  int submits = 0;
  std::string submitted_id;
  std::set<std::string> submission_calls;
  SubmitOptions submit_options;
  std::vector<wire::ModelSummary> all_models;
  wire::ModelDetails model_details;
  wire::AliasMove alias_move;
  wire::JobStatisticsResponse statistics_of_job;
  wire::ModelStatisticsResponse statistics_of_model;
  JobSpecification specification;
  std::map<Digest, Blob> blobs;
  bool gone = false;     ///< Makes followJob() throw kNotFound.
  bool is_lost = false;  ///< Makes followJob() throw kUnreachable.
  bool is_reached = true;
  bool loses_submission = false;  ///< Makes submitJob() throw kUnreachable.
  std::vector<wire::FollowJobRequest> queries;
  std::function<void()> before_end = [] {};  ///< Called by followJob() before it responds.
  std::deque<wire::JobStatus> responses;
  std::deque<wire::ControlJobResponse> controls;
  std::function<void()> before_control = [] {};
  std::vector<wire::JobSummary> summaries;
  FakeJob details;
  std::function<formats::ModelFile()> make_model;  ///< Provides the file of `job_model`.
  wire::JobModelResponse job_model;
  wire::ExplainJobResponse explanation;
  SchedulingMode mode_set = SchedulingMode::kGlobal;
  std::deque<wire::JobLogsResponse> log;
  std::deque<JobPredictions> predicted;
  int receipts = 0;  ///< How often the client acknowledged all of a job's predictions.
  wire::CollectGarbageResponse garbage;
  std::vector<wire::NodeStatus> all_nodes;
  std::deque<wire::NodeStatus> node_responses;
  wire::CoordinatorStatus coordinator_status;
  std::vector<wire::FaultReport> fault_reports;
  FaultTarget fault_target;
  FaultSettings fault_settings;

 private:
  rpc::BlobReceiver receiver_{std::uint64_t{1} << 30U};
  FakeTimer timer_;
  CoordinatorClient client_{
      *this, timer_, {std::chrono::milliseconds(0), [](const std::string&) {}}};
};

}  // namespace gradmill::client
