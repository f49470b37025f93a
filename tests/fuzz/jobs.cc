#include "fuzz/jobs.h"

#include <cstdint>
#include <string>

#include "ml/topology.h"
#include "model/formats/shard_blob.h"

namespace gradmill::fuzz {
namespace {

constexpr std::int64_t kSubmittedMs = 1'700'000'000'000;
constexpr std::uint32_t kRounds = 2;

}  // namespace

Blob shard() {
  ml::Shard shard;
  shard.rows = 2;
  shard.features = 1;
  shard.classes = 2;
  shard.values = std::vector<std::uint8_t>{0, 7};
  shard.labels = {0, 1};
  return make_blob(formats::encode_shard(shard));
}

std::shared_ptr<const JobSpecification> specification() {
  auto job = std::make_shared<JobSpecification>();
  job->rounds()->rule.topology.units = {1, 1, 2};
  job->rounds()->rule.learning_rate = 0.5;
  job->rounds()->rule.epochs = 1;
  job->rounds()->rounds = kRounds;
  job->shards = {shard().ref};
  job->training().validation = {shard().ref};
  return job;
}

Blob weights() {
  return make_blob(
      std::string(ml::parameter_count(specification()->rounds()->rule.topology) * 4, '\0'));
}

coordinator::RoundReport report() {
  coordinator::RoundReport report;
  report.round = kRounds;
  report.validation_error = 0.5;
  report.seconds = 0.25;
  report.tasks = {{.shard = 0, .node = "node:1", .epochs = 1, .loss = 1.5, .attempts = 1}};
  return report;
}

std::vector<coordinator::Record> finished_job() {
  using namespace coordinator;
  const std::string name = "done";
  const job::Definition definition = {specification(), {2}};
  job::Commit commit = job::initial_commit(definition, {});
  commit.outputs[job::kWeightsOutput] = weights();
  std::vector<Record> records = {JobAdded{.job = name,
                                          .definition = definition,
                                          .initial = commit,
                                          .submitted_ms = kSubmittedMs,
                                          .digest = job_digest(*specification())}};
  for (std::uint32_t round = 1; round <= kRounds; ++round) {
    commit.report = report();
    commit.report->round = commit.summary.round = round;
    records.push_back(JobCommitted{name, commit, {{"node:1", {.tasks = round}}}});
  }
  records.push_back(JobLogged{
      .job = name,
      .event = {
          .sequence = 1, .time_ms = kSubmittedMs, .event = "submitted", .message = "job done"}});
  records.push_back(StateChanged{.job = name,
                                 .state = JobState::kSucceeded,
                                 .end = {.reason = "succeeded", .message = "all rounds are done"},
                                 .ended_ms = kSubmittedMs + 1000,
                                 .tallies = {}});
  return records;
}

}  // namespace gradmill::fuzz
