#include "coordinator/store/records.h"

#include "coordinator/store/blob_catalog.h"

namespace gradmill::coordinator::storage {
namespace {

Blob weights(std::uint32_t round) {
  return make_blob(std::string(ml::parameter_count({{2, 3, 2}}) * 4, static_cast<char>(round)));
}

/// A sample job's pin owns its inputs.
std::shared_ptr<void> pin_inputs(std::vector<Blob> inputs) {
  return std::make_shared<std::vector<Blob>>(std::move(inputs));
}

}  // namespace

const std::vector<Blob>& inputs_of(const JobAdded& job) {
  return *static_cast<const std::vector<Blob>*>(job.blob_pin.get());
}

Blob large_blob(std::uint32_t seed) {
  return make_blob(std::to_string(seed) + "\xff" + std::string(kInlineBlobBytes, '\0'));
}

JobSpecification specification(std::uint64_t seed) {
  JobSpecification job;
  job.rounds()->rule.topology.units = {2, 3, 2};
  job.rounds()->rule.optimizer = ml::Optimizer::kAdam;
  job.rounds()->rule.learning_rate = 0.1;
  job.rounds()->rule.steps_per_round = 7;
  job.rounds()->rule.batch_size = 3;
  job.rounds()->rule.schedule = ml::Schedule::kOneCycle;
  job.rounds()->rule.seed = seed;
  job.rounds()->rule.standardization = {{0.25, -1e-300}, {1.0 / 3, 2}};
  job.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.7, 0.9};
  job.rounds()->rounds = 100;
  job.rounds()->validate_every = 2;
  job.rounds()->early_stop = 5;
  const std::vector<Blob> all = blobs();
  job.shards = {all[0].ref, all[1].ref};
  job.training().validation = {all[2].ref};
  job.training().initial_weights = all[3].ref;
  return job;
}

std::vector<Blob> blobs() {
  return {make_blob("shard one"), make_blob("shard two"), make_blob("validation"), weights(0)};
}

JobAdded added(const std::string& job, std::uint64_t seed) {
  JobAdded record;
  record.job = job;
  record.definition = {std::make_shared<const JobSpecification>(specification(seed)), {10, 20}};
  record.options = {"letters", {.level = -3, .weight = 7}, {{"data.csv", 2}}, {"left", "node:2"}};
  record.initial.summary = {.kind = "training", .rounds = 100};
  record.initial.entries[0] = job::Entry{"{}", {weights(0)}};
  record.initial.outputs[job::kWeightsOutput] = weights(0);
  record.blob_pin = pin_inputs(blobs());
  record.digest = job_digest(*record.definition.specification);
  record.submitted_ms = 1234567890123;
  return record;
}

JobAdded added_with(const std::string& name, const Blob& shard) {
  JobAdded job = added(name);
  auto specification = std::make_shared<JobSpecification>(*job.definition.specification);
  specification->shards = {shard.ref};
  specification->training().validation = {shard.ref};
  specification->training().initial_weights.reset();
  job.definition.specification = specification;
  job.definition.shard_rows = {1};
  job.blob_pin = pin_inputs({shard});
  return job;
}

JobCommitted finished(const std::string& job, std::uint32_t round) {
  JobCommitted record;
  record.job = job;
  job::Commit& commit = record.commit;
  commit.report = RoundReport{round, 1.0 / round, 0.1 * round, 0.01, 0.001, {}};
  commit.report->tasks = {{0, "node:1", 0.1, 0.2, 0.3, 4, 5.5 / round, 1},
                          {1, "node:2", 0.3, 0.2, 0.1, 4, 6.5 / round, 2, {{1, 0.75, 1.0 / 3}}}};
  const std::uint32_t best = round % 2 == 0 ? round - 1 : round;
  commit.summary = {"training", round, 100, best, 1.0 / round};
  Blob moment = make_blob("moment " + std::to_string(round));
  moment.ref.digest = {};
  commit.entries[0] = job::Entry{R"({"cost":0.5})", {weights(round), weights(best), moment}};
  commit.entries[round] = std::nullopt;
  commit.outputs[job::kWeightsOutput] = weights(best);
  record.tallies = {{"node:1", {round, 2, 3}}, {"node:2", {round, 0, 0}}};
  return record;
}

QueryStatistics statistics() {
  return {.queries = 11,
          .rows = 440,
          .seconds = 1.25,
          .queue = {0.5, 0.25, 0.125, 1, 2, 3},
          .compute = {1e-9, 1e-10, 1e-9, 2e-9, 3e-9, 4e-9},
          .total = {4, 5, 6, 7, 8, 1e9}};
}

StateChanged ended(const std::string& job) {
  return {job,
          JobState::kSucceeded,
          {"succeeded", "a \"sentence\"\nand \xFF"},
          99,
          {{"node:1", {7, 8, 9}}},
          statistics()};
}

StateChanged moved(const std::string& job, JobState state) { return {job, state, {}, 0, {}}; }

JobAdded predicting(const std::string& job) {
  const std::vector<Blob> all = blobs();
  JobAdded record;
  record.job = job;
  const Blob file = make_blob("file 3 of letters");
  JobSpecification specification;
  specification.shards = {all[0].ref, all[1].ref};
  PredictionPlan& plan = specification.plan.emplace<PredictionPlan>();
  plan.model = {"letters", 3, file.ref, 2, {"zero", "\xC3\xA4 \"\n\t"}};
  plan.batch_rows = 8;
  plan.labelled = true;
  record.definition.specification =
      std::make_shared<const JobSpecification>(std::move(specification));
  record.definition.shard_rows = {10, 20};
  record.blob_pin = pin_inputs({all[0], all[1], file});
  record.initial.summary = {.kind = "prediction", .rows = 30, .batch_rows = 8};
  record.submitted_ms = 1234567890123;
  return record;
}

JobCommitted predicted(const std::string& job, std::uint64_t first_row, std::uint64_t rows) {
  JobCommitted record;
  record.job = job;
  record.commit.summary = {.kind = "prediction",
                           .rows = 30,
                           .rows_done = first_row + rows,
                           .misclassified = 1,
                           .unlabelled = 2,
                           .batch_rows = static_cast<std::uint32_t>(rows)};
  record.commit.outputs[first_row] =
      make_blob(std::string(6 * rows, static_cast<char>('a' + first_row % 26)));
  record.tallies = {{"node:1", {first_row + rows, 2, 3}}};
  return record;
}

ModelAdded registered(const std::string& model, std::uint32_t version) {
  ModelAdded record;
  record.file = make_blob("file " + std::to_string(version) + " of " + model);
  record.version.model = model;
  record.version.version = version;
  record.version.file = record.file.ref;
  record.version.parameters = sha256("parameters");
  record.version.row_width = 2;
  record.version.outputs = 2;
  record.version.members = {{"mlp", {"2-3-2", {{"activation", "tanh"}}}, 3, 0.75},
                            {"stump", {"2 leaves"}, 1, 0.25}};
  record.version.standardized = true;
  record.version.labels = {"zero", "\xC3\xA4"};
  record.version.lineage = {.job = "a",
                            .job_digest = sha256("job"),
                            .data_digest = sha256("data"),
                            .rule = {{"optimizer", "adam"}, {"eta", "0.1"}},
                            .seed = UINT64_MAX,
                            .round = 3,
                            .errors = {{1, 0.5}, {3, 1.0 / 3}},
                            .validation_error = 1.0 / 3,
                            .confusion = Confusion{2, {{0, 0, 5}, {1, 0, 1}}}};
  record.version.created_ms = 1234567890123;
  return record;
}

ModelAliases aliased(const std::string& model, std::uint32_t champion) {
  return {model,
          champion,
          {{7, "champion", 0, champion, AliasChange::kForced}},
          {{"champion", {champion}}}};
}

JobLogged logged(const std::string& job, std::uint64_t sequence) {
  JobEvent event;
  event.sequence = sequence;
  event.time_ms = 5;
  event.warning = sequence % 2 == 0;
  event.event = "task_failed";
  event.round = 3;
  event.attempt = 1ULL << 63U;
  event.node = "node:1";
  event.reason = "connection_lost";
  event.message = "it's gone";
  return {job, event};
}

JobCommitted finished_large(const std::string& job, std::uint32_t round) {
  JobCommitted record = finished(job, round);
  record.commit.entries.at(0)->blobs.at(0) = large_blob(round);
  record.commit.outputs[job::kWeightsOutput] = large_blob(round);
  return record;
}

JobCommitted fitted(const std::string& job, std::uint32_t fit) {
  JobCommitted record = {job, {}, {{"node:3", {fit, 0, 0}}}};
  record.commit.entries[1 + fit] =
      job::Entry{"{}", {make_blob("fit " + std::to_string(fit))}, /*recomputable=*/true};
  return record;
}

std::vector<Record> sample_history() {
  return {added_with("running", large_blob(100)),
          fitted("running", 0),
          fitted("running", 5),
          finished("running", 1),
          logged("running", 1),
          finished_large("running", 2),
          added("done"),
          finished("done", 1),
          ended("done"),
          ResultTaken{"done"},
          added("gone"),
          logged("gone", 1),
          JobRemoved{"gone"},
          predicting("batch"),
          predicted("batch", 0, 8),
          moved("batch", JobState::kPaused),
          predicted("batch", 8, 4),
          NodeAdded{{"::1", 1}},
          NodeAdded{{"b", 2}},
          NodeTakenOut{{"c", 3}, "process"},
          NodeRemoved{{"b", 2}},
          SchedulingSet{SchedulingMode::kLocal},
          registered("m", 1),
          registered("m", 2),
          aliased("m", 2),
          ModelRemoved{"m", 1},
          CallMade{"call", 5}};
}

}  // namespace gradmill::coordinator::storage
