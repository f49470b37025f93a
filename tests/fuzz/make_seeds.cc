// Writes the seeds of the fuzz targets, all but the few that are written by hand.
// usage: make_seeds tests/fuzz/seeds
#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <wire/CoordinatorService.h>
#include <wire/NodeService.h>

#include "base/json_codec.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/records.h"
#include "fuzz/connection.h"
#include "fuzz/jobs.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_member.h"
#include "model/formats/item_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/shard_blob.h"
#include "model/formats/small_model.h"
#include "pipeline/split/manifest.h"
#include "protocol/portfolio_job.h"
#include "table/profile/table_codec.h"
#include "table/table_file.h"
#include "wire/job_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::fuzz {
namespace {

using apache::thrift::protocol::TBinaryProtocol;
using apache::thrift::transport::TMemoryBuffer;

// See connection.h.
const std::string kMessages("\0", 1);

std::string g_directory;

void write(const std::string& target, const std::string& name, const std::string& bytes) {
  std::filesystem::create_directories(g_directory + "/" + target);
  std::ofstream file(g_directory + "/" + target + "/" + name, std::ios::binary | std::ios::trunc);
  file << bytes;
  if (!file.flush()) {
    throw std::runtime_error("cannot write " + g_directory + "/" + target + "/" + name);
  }
}

/// The message of one call: `send(client)` sends it.
template <class Client, class Send>
std::string call(Send send) {
  const auto buffer = std::make_shared<TMemoryBuffer>();
  Client client(std::make_shared<TBinaryProtocol>(buffer));
  send(client);
  return buffer->getBufferAsString();
}

std::string messages(const std::vector<std::string>& calls) {
  std::string input = kMessages;
  for (std::size_t n = 0; n < calls.size(); ++n) {
    input += (n == 0 ? "" : std::string(kBetweenMessages)) + calls[n];
  }
  return input;
}

/// Double-precision weights.
Blob full_weights() { return make_blob(std::string(*weights().bytes).append(*weights().bytes)); }

wire::BlobRef ref_of(const Blob& blob) {
  wire::BlobRef ref;
  ref.digest = wire::to_wire(blob.ref.digest);
  ref.bytes = static_cast<std::int64_t>(blob.ref.bytes);
  return ref;
}

wire::PutBlobRequest put_blob(const Blob& blob) {
  wire::PutBlobRequest request;
  request.blob = ref_of(blob);
  request.data = *blob.bytes;
  return request;
}

wire::GetBlobRequest get_blob(const Blob& blob) {
  wire::GetBlobRequest request;
  request.blob = ref_of(blob);
  request.bytes_max = 100;
  return request;
}

/// A job that uses many non-default options.
JobSpecification full_specification() {
  JobSpecification job = *specification();
  job.rounds()->rule.precision = ml::Precision::kDouble;
  job.rounds()->rule.activation = ml::Activation::kTanh;
  job.rounds()->rule.optimizer = ml::Optimizer::kAdam;
  job.rounds()->rule.epochs = 0;
  job.rounds()->rule.steps_per_round = 3;
  job.rounds()->rule.batch_size = 1;
  job.rounds()->rule.weight_decay = 0.1;
  job.rounds()->rule.label_smoothing = 0.1;
  job.rounds()->rule.schedule = ml::Schedule::kOneCycle;
  job.rounds()->rule.standardization = {.mean = {0.5}, .deviation = {2}};
  job.rounds()->server = {
      .optimizer = ml::ServerOptimizer::kMomentum, .learning_rate = 0.01, .momentum = 0.9};
  job.rounds()->early_stop = 1;
  job.training().initial_weights = full_weights().ref;
  return job;
}

template <class Request>
Request about_job(const std::string& job) {
  Request request;
  request.job_id = job;
  return request;
}

/// Enables several faults at once.
wire::FaultSettings faults() {
  wire::FaultSettings faults;
  faults.drop_requests = 0.5;
  faults.drop_replies = 0.5;
  faults.delay_ms = 1;
  faults.slow = 1;
  return faults;
}

void write_fault_calls_to_the_coordinator() {
  using Client = wire::CoordinatorServiceClient;
  wire::SetFaultsRequest set;
  set.scope = wire::FaultScope::COORDINATOR;
  set.faults = faults();
  wire::SetFaultsRequest of_node = set;
  of_node.scope = wire::FaultScope::NODE;
  of_node.host = "node";
  of_node.port = 1;
  of_node.faults.corrupt = 0.5;
  wire::SetFaultsRequest clear;
  clear.scope = wire::FaultScope::ALL_NODES;
  clear.faults.slow = 1;
  write("coordinator_processor",
        "faults",
        messages({call<Client>([&](Client& c) { c.send_setFaults(set); }),
                  call<Client>([&](Client& c) { c.send_setFaults(of_node); }),
                  call<Client>([](Client& c) { c.send_listFaults({}); }),
                  call<Client>([&](Client& c) { c.send_setFaults(clear); })}));
}

void write_calls_without_a_certificate() {
  using Client = wire::CoordinatorServiceClient;
  wire::EnrollRequest enroll;
  enroll.secret = std::string(32, 'a');
  std::string input = messages({call<Client>([&](Client& c) { c.send_enroll(enroll); }),
                                call<Client>([](Client& c) { c.send_renewCertificate({}); }),
                                call<Client>([](Client& c) { c.send_createJoinToken({}); }),
                                call<Client>([](Client& c) { c.send_listCredentials({}); }),
                                call<Client>([](Client& c) { c.send_revokeCredential({}); })});
  input.front() = 4;
  write("coordinator_processor", "without_a_certificate", input);
}

void write_prediction_job_calls() {
  using Client = wire::CoordinatorServiceClient;
  JobSpecification job;
  job.plan = PredictionPlan{.model = {.model = "letters",
                                      .version = 1,
                                      .file = weights().ref,
                                      .features = 1,
                                      .labels = {"A", "B"}},
                            .batch_rows = 1,
                            .labelled = true};
  job.shards = {shard().ref};
  wire::SubmitJobRequest submit;
  submit.job_id = "rows";
  submit.weight = 1;
  submit.specification = encode_specification(job);
  wire::JobPredictionsRequest read = about_job<wire::JobPredictionsRequest>("done");
  read.rows_max = 10;
  wire::SetBatchRowsRequest set = about_job<wire::SetBatchRowsRequest>("done");
  set.batch_rows = 2;
  wire::ModelStatisticsRequest of_model;
  of_model.reference = "m@1";
  write("coordinator_processor",
        "prediction_job",
        messages({call<Client>([](Client& c) { c.send_putBlob(put_blob(shard())); }),
                  call<Client>([&](Client& c) { c.send_submitJob(submit); }),
                  call<Client>([&](Client& c) { c.send_jobPredictions(read); }),
                  call<Client>([&](Client& c) { c.send_setBatchRows(set); }),
                  call<Client>([&](Client& c) {
                    c.send_jobStatistics(about_job<wire::JobStatisticsRequest>("done"));
                  }),
                  call<Client>([&](Client& c) { c.send_modelStatistics(of_model); })}));
}

void write_coordinator_calls() {
  using Client = wire::CoordinatorServiceClient;
  const std::string target = "coordinator_processor";
  wire::SubmitJobRequest submit;
  submit.job_id = "new";
  submit.specification = encode_specification(*specification());
  wire::ControlJobRequest control = about_job<wire::ControlJobRequest>("new");
  control.command = wire::JobCommand::CANCEL;
  wire::FollowJobRequest follow = about_job<wire::FollowJobRequest>("done");
  follow.with_tasks = true;
  wire::CollectGarbageRequest garbage;
  garbage.dry_run = true;
  garbage.keep_jobs = 1;
  garbage.keep_for_ms = -1;
  wire::JoinRequest join;
  join.host = "node";
  join.port = 1;
  join.incarnation = "0123456789abcdef";
  wire::AddNodeRequest add;
  add.host = "node";
  add.port = 1;
  wire::RemoveNodeRequest remove;
  remove.host = "node";
  remove.port = 1;
  const std::string submitting = call<Client>([&](Client& c) { c.send_submitJob(submit); });
  write(target, "submit_lacking", messages({submitting}));
  wire::SubmitJobRequest submit_full;
  submit_full.job_id = "full";
  submit_full.specification = encode_specification(full_specification());
  write(target,
        "submit_full",
        messages({call<Client>([](Client& c) { c.send_putBlob(put_blob(shard())); }),
                  call<Client>([](Client& c) { c.send_putBlob(put_blob(full_weights())); }),
                  call<Client>([&](Client& c) { c.send_submitJob(submit_full); })}));
  write(target,
        "submit_and_cancel",
        messages({call<Client>([](Client& c) { c.send_putBlob(put_blob(shard())); }),
                  submitting,
                  call<Client>([&](Client& c) { c.send_controlJob(control); })}));
  write(
      target,
      "read_a_job",
      messages(
          {call<Client>([&](Client& c) { c.send_followJob(follow); }),
           call<Client>([](Client& c) { c.send_getJob(about_job<wire::GetJobRequest>("done")); }),
           call<Client>([](Client& c) { c.send_jobLogs(about_job<wire::JobLogsRequest>("done")); }),
           call<Client>([](Client& c) { c.send_listJobs({}); }),
           call<Client>([](Client& c) { c.send_jobModel(about_job<wire::GetJobRequest>("done")); }),
           call<Client>([](Client& c) { c.send_getBlob(get_blob(weights())); })}));
  write(target,
        "delete",
        messages({call<Client>([&](Client& c) { c.send_collectGarbage(garbage); }),
                  call<Client>([](Client& c) {
                    c.send_deleteJob(about_job<wire::DeleteJobRequest>("done"));
                  })}));
  write(target,
        "nodes",
        messages({call<Client>([&](Client& c) { c.send_join(join); }),
                  call<Client>([&](Client& c) { c.send_addNode(add); }),
                  call<Client>([](Client& c) { c.send_listNodes({}); }),
                  call<Client>([&](Client& c) { c.send_removeNode(remove); })}));
}

void write_fault_calls_to_the_node() {
  using Client = wire::NodeServiceClient;
  wire::SetNodeFaultsRequest set;
  set.faults = faults();
  set.faults.corrupt = 0.5;
  set.faults.crash_after = 100;
  write("node_processor",
        "faults",
        messages({call<Client>([&](Client& c) { c.send_setFaults(set); }),
                  call<Client>([](Client& c) { c.send_getFaults({}); })}));
}

/// Seeds that start a fit and ask it to yield.
void write_fit_calls(const wire::PutBlobRequest& put,
                     wire::RunTaskRequest run,
                     wire::PollTaskRequest poll) {
  using Client = wire::NodeServiceClient;
  ml::TrainingConfig rule = specification()->rounds()->rule;
  rule.members = 2;
  rule.optimizer = ml::Optimizer::kAdam;
  rule.batch_size = 1;
  run.operation = wire::Operation::FIT;
  run.__isset.rule = false;
  run.learner = encode_json<ml::LearnerPtr>(std::make_shared<ml::MlpLearner>(rule));
  run.__set_weights_data(ml::encode_fit_request({}));
  run.weights = ref_of(make_blob(run.weights_data));
  poll.should_yield = true;
  const auto seed = [&](const std::string& name) {
    write("node_processor",
          name,
          messages({call<Client>([&](Client& c) { c.send_putBlob(put); }),
                    call<Client>([&](Client& c) { c.send_runTask(run); }),
                    call<Client>([&](Client& c) { c.send_pollTask(poll); })}));
  };
  seed("fit");
  run.__set_checkpoint(ref_of(weights()));
  run.__set_checkpoint_data(std::string(*weights().bytes));
  seed("fit_with_invalid_checkpoint");
}

void write_node_calls() {
  using Client = wire::NodeServiceClient;
  const std::string target = "node_processor";
  wire::Fence fence;
  fence.coordinator_id = "fuzz";
  fence.epoch = 1;
  wire::TaskId task;
  task.job_id = "new";
  task.round = 1;
  task.attempt = 1;
  wire::PutBlobRequest put = put_blob(shard());
  put.fence = fence;
  wire::RunTaskRequest run;
  run.fence = fence;
  run.task = task;
  run.operation = wire::Operation::TRAIN_SHARD;
  run.job_digest = wire::to_wire(job_digest(*specification()));
  run.__set_rule(wire::to_wire(specification()->rounds()->rule));
  run.rounds = static_cast<std::int32_t>(specification()->rounds()->rounds);
  run.weights = ref_of(weights());
  run.shard = ref_of(shard());
  run.load_rule = wire::LoadRule::DELAY;
  run.wait_ms = 1;
  const std::string lacking = call<Client>([&](Client& c) { c.send_runTask(run); });
  run.__set_weights_data(std::string(*weights().bytes));
  wire::PollTaskRequest poll;
  poll.fence = fence;
  poll.task = task;
  poll.wait_ms = 1;
  wire::CancelTaskRequest cancel;
  cancel.fence = fence;
  cancel.task = task;
  wire::GetBlobRequest get = get_blob(weights());
  get.fence = fence;
  wire::HeartbeatRequest beat;
  beat.fence = fence;
  write(target, "lacking", messages({lacking}));
  write(target,
        "train",
        messages({call<Client>([&](Client& c) { c.send_putBlob(put); }),
                  call<Client>([&](Client& c) { c.send_runTask(run); }),
                  call<Client>([&](Client& c) { c.send_pollTask(poll); }),
                  call<Client>([&](Client& c) { c.send_getBlob(get); }),
                  call<Client>([&](Client& c) { c.send_cancelTask(cancel); })}));
  run.rule = wire::to_wire(full_specification().rounds()->rule);
  run.weights = ref_of(full_weights());
  run.__set_weights_data(std::string(*full_weights().bytes));
  run.load_rule = wire::LoadRule::REFUSE_OR_DELAY;
  write(target,
        "train_batches",
        messages({call<Client>([&](Client& c) { c.send_putBlob(put); }),
                  call<Client>([&](Client& c) { c.send_runTask(run); }),
                  call<Client>([&](Client& c) { c.send_pollTask(poll); })}));
  write_fit_calls(put, run, poll);
  write(target,
        "heartbeat",
        messages({call<Client>([&](Client& c) { c.send_heartbeat(beat); }),
                  call<Client>([](Client& c) { c.send_hello({}); })}));
}

void write_job_inputs() {
  const std::string target = "job_input";
  write(target, "rounds", encode_specification(full_specification()));
  write(target, "ensemble", encode_specification(portfolio_job()));
  const FileContent content = {{shard().ref, 1, 2}};
  write(
      target,
      "table_manifest",
      pipeline::Manifest{.files = {{"a.csv"}, {}, {}}, .contents = {{"a.csv", content}}}.encode());
  write(
      target,
      "image_manifest",
      pipeline::Manifest{.images = {{"cat/1.png", "cat", content}}, .training_images = 1}.encode());
  write(target, "table", table::encode_table(table::table_of("x,kind\n1.5,elm\n,ash\n2,elm\n")));
  table::Schema schema;
  schema.columns.resize(1);
  schema.targets = {0};
  write(target, "schema", table::encode_schema(schema));
}

void write_state_files() {
  namespace storage = coordinator::storage;
  const auto seed = [](const std::string& name, const auto& value) {
    write("state_files", name, storage::serialize(value));
  };
  const coordinator::JobCommitted round = storage::finished("fuzz", 2);
  storage::JobProgress progress;
  progress.summary = round.commit.summary;
  progress.tallies = round.tallies;
  progress.statistics = storage::statistics();
  seed("progress", progress);
  seed("report", *round.commit.report);
  seed("tasks", round.commit.report->tasks);
  seed("training_job", storage::added("fuzz"));
  seed("prediction_job", storage::predicting("fuzz"));
  seed("output", weights().ref);
  seed("entry", *round.commit.entries.at(0));
  seed("event", storage::logged("fuzz", 1).event);
  seed("model", storage::registered("fuzz", 1).version);
  seed("aliases", storage::aliased("fuzz", 1));
  seed("node", coordinator::StoredNode{{"node", 1}});
  seed("file", coordinator::FileVersion{"fuzz.csv", 1});
}

void write_formats() {
  write("shard_blob", "bytes", std::string(*shard().bytes));
  ml::Shard floats;
  floats.rows = 1;
  floats.features = 2;
  floats.classes = 1;
  floats.values = std::vector<float>{0.5F, -1.0F};
  floats.labels = {0};
  write("shard_blob", "floats", formats::encode_shard(floats));
  ItemBatch items;
  items.add({.bytes = "text"});
  items.add({.error = RowError::kTooLarge});
  write("shard_blob", "items", formats::encode_item_shard({items.view(), {"a", "b"}, {0, 1}}));
  ml::TrainingConfig config = {.topology = specification()->rounds()->rule.topology};
  const std::string parameters(*weights().bytes);
  formats::ModelFile model = formats::mlp_model(config, parameters);
  model.metadata["rounds"] = "2";
  write("model_file", "float", formats::unchecked_file_bytes(model));
  write("model_file", "checksum", formats::file_bytes(model));
  config.precision = ml::Precision::kDouble;
  config.standardization = {.mean = {0.5}, .deviation = {2}};
  model = formats::mlp_model(config, parameters + parameters);
  write("model_file", "standardized", formats::unchecked_file_bytes(model));
  write("model_file", "members", formats::unchecked_file_bytes(formats::mixed_model()));
  const ml::TreeMember trees(
      {.inputs = {{{ml::InputEncoding::kStatistics, 1, 1}}, 3, 2}, .depth = 1},
      {{0}, {0, 0, 1, 1}, {{1, -1, -1}, {0.5F, -1, 1}}});
  model = {{.row_width = 1, .outputs = 2}, {{std::make_shared<ml::TreeMember>(trees)}}};
  write("model_file", "trees", formats::unchecked_file_bytes(model));
}

}  // namespace
}  // namespace gradmill::fuzz

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: make_seeds DIRECTORY\n";
    return 2;
  }
  gradmill::fuzz::g_directory = argv[1];
  gradmill::fuzz::write_coordinator_calls();
  gradmill::fuzz::write_calls_without_a_certificate();
  gradmill::fuzz::write_prediction_job_calls();
  gradmill::fuzz::write_fault_calls_to_the_coordinator();
  gradmill::fuzz::write_node_calls();
  gradmill::fuzz::write_fault_calls_to_the_node();
  gradmill::fuzz::write_job_inputs();
  gradmill::fuzz::write_state_files();
  gradmill::fuzz::write_formats();
  return 0;
}
