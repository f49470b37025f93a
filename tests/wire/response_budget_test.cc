// Responses of the maximum size fit into a message, and paging loses nothing.
#include "wire/response_budget.h"

#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "base/error.h"
#include "protocol/specification_check.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::wire {
namespace {

// The frame limit, less a response's envelope.
constexpr std::size_t kMessageBytes = (std::size_t{8} << 20U) - 1000;
constexpr std::size_t kElements = 65'536;
constexpr std::size_t kMembers = 4096;

template <class Message>
std::size_t size_of_message(const Message& message) {
  const auto buffer = std::make_shared<apache::thrift::transport::TMemoryBuffer>();
  apache::thrift::protocol::TBinaryProtocol protocol(buffer);
  message.write(&protocol);
  return buffer->available_read();
}

/// The longest name of a host, and its port.
std::string long_address(std::size_t n) { return std::string(253, 'h') + ':' + std::to_string(n); }

/// Fetches all pages from `part_from` and maps their elements with `name_of`.
template <class PartFrom, class NameOf>
std::vector<std::string> all_parts_of(const PartFrom& part_from, const NameOf& names_of) {
  std::vector<std::string> all;
  for (bool more = true; more;) {
    const auto answer = part_from(all.size());
    EXPECT_LE(size_of_message(answer), kMessageBytes);
    const std::vector<std::string> names = names_of(answer);
    EXPECT_FALSE(names.empty());
    EXPECT_LE(names.size(), kElements);
    all.insert(all.end(), names.begin(), names.end());
    more = answer.more && !names.empty();
  }
  return all;
}

template <class Item, class NameOf>
std::vector<std::string> all_parts(const std::vector<Item>& items, const NameOf& names_of) {
  return all_parts_of([&](std::size_t skip) { return to_wire(items, skip); }, names_of);
}

template <class Item, class Name>
std::vector<std::string> names_in(const std::vector<Item>& items, const Name& name) {
  std::vector<std::string> names;
  for (const Item& item : items) {
    names.push_back(name(item));
  }
  return names;
}

JobStatus status_with_nodes(std::size_t nodes) {
  JobStatus status;
  status.nodes.resize(nodes);
  for (std::size_t n = 0; n < nodes; ++n) {
    status.nodes[n].node = long_address(n);
  }
  return status;
}

TEST(ResponseBudget, CountsBytesAsTheyAreOnTheWire) {
  const JobStatus part = status_with_nodes(3);
  const std::size_t bytes = size_of_message(part);
  ResponseBudget budget;
  std::size_t taken = 0;
  while (budget.take(part)) {
    ++taken;
  }
  EXPECT_EQ(taken, kListBytesMax / bytes);
}

TEST(ResponseBudget, AListOfJobsGoesInParts) {
  std::vector<JobSummary> jobs(10'000);
  for (std::size_t n = 0; n < jobs.size(); ++n) {
    jobs[n].job_id = std::to_string(n);
    jobs[n].message.assign(2000, 'm');
    jobs[n].__set_registered(std::string(266, 'r'));
  }
  const auto part_from = [&](std::size_t skip) {
    ListJobsResponse part;
    ResponseBudget budget;
    part.more = !fill(part.jobs, budget, jobs, skip);
    return part;
  };
  const auto name = [](const JobSummary& job) { return job.job_id; };
  EXPECT_EQ(
      all_parts_of(part_from,
                   [&](const ListJobsResponse& answer) { return names_in(answer.jobs, name); }),
      names_in(jobs, name));
}

TEST(ResponseBudget, AListOfVersionsGoesInParts) {
  std::vector<ModelSummary> models(20'000);
  for (std::size_t n = 0; n < models.size(); ++n) {
    models[n].model.assign(255, 'm');
    models[n].version = static_cast<std::int64_t>(n + 1);
    models[n].topology.assign(400, '1');
    models[n].aliases = {std::string(64, 'a')};
  }
  const auto part_from = [&](std::size_t skip) {
    ListModelsResponse part;
    ResponseBudget budget;
    part.more = !fill(part.models, budget, models, skip);
    return part;
  };
  const auto name = [](const ModelSummary& model) { return std::to_string(model.version); };
  EXPECT_EQ(
      all_parts_of(part_from,
                   [&](const ListModelsResponse& answer) { return names_in(answer.models, name); }),
      names_in(models, name));
}

TEST(ResponseBudget, AListOfNodesGoesInParts) {
  std::vector<NodeStatus> nodes(kMembers);
  for (std::size_t n = 0; n < nodes.size(); ++n) {
    nodes[n].node = long_address(n + 1);
    nodes[n].status_message.assign(2000, 't');
    nodes[n].active_tasks.resize(64);
    for (NodeTask& task : nodes[n].active_tasks) {
      task.job_id.assign(64, 'j');
    }
  }
  const auto part_from = [&](std::size_t skip) {
    ListNodesResponse part;
    ResponseBudget budget;
    part.more = !fill(part.nodes, budget, nodes, skip);
    return part;
  };
  const auto name = [](const NodeStatus& node) { return node.node; };
  EXPECT_EQ(
      all_parts_of(part_from,
                   [&](const ListNodesResponse& answer) { return names_in(answer.nodes, name); }),
      names_in(nodes, name));
}

TEST(ResponseBudget, RemovedFilesThatDoNotFitAreCounted) {
  for (const std::size_t length : {10U, 200U}) {
    CollectGarbageResponse answer;
    answer.jobs.assign(3000, std::string(64, 'j'));
    answer.files.assign(200'000, std::string(length, 'f'));
    ResponseBudget budget;
    EXPECT_EQ(shorten(answer.jobs, budget), 0);
    answer.more_files = shorten(answer.files, budget);
    EXPECT_LE(size_of_message(answer), kMessageBytes);
    EXPECT_LE(answer.files.size(), kElements);
    EXPECT_EQ(answer.jobs.size(), 3000U);
    EXPECT_GT(answer.files.size(), 10'000U);
    EXPECT_EQ(std::ssize(answer.files) + answer.more_files, 200'000);
  }
}

gradmill::JobSpecification largest_training() {
  gradmill::JobSpecification specification;
  specification.shards.assign(kShardsMax, make_blob("s").ref);
  specification.training().validation = specification.shards;
  specification.rounds()->rounds = 1;
  specification.rounds()->rule.topology.units = {ml::kUnitsMax, 1, 1};
  specification.rounds()->rule.learning_rate = 1;
  specification.rounds()->rule.epochs = 1;
  specification.rounds()->rule.standardization = {std::vector<double>(ml::kUnitsMax, 1),
                                                  std::vector<double>(ml::kUnitsMax, 1)};
  return specification;
}

gradmill::JobSpecification largest_prediction() {
  gradmill::JobSpecification specification;
  specification.shards.assign(kShardsMax, make_blob("s").ref);
  specification.plan = gradmill::PredictionPlan{
      .model = {.model = std::string(255, 'm'),
                .version = 1,
                .file = make_blob("m").ref,
                .features = 1,
                .labels = std::vector<std::string>(ml::kUnitsMax, std::string(48, 'l'))},
      .batch_rows = 1};
  return specification;
}

TEST(ResponseBudget, TheLargestSpecificationsFitWithTheStatusOfHundredsOfNodes) {
  for (const gradmill::JobSpecification& specification :
       {largest_training(), largest_prediction()}) {
    EXPECT_NO_THROW(check_specification(specification));
    GetJobResponse job;
    job.specification = encode_specification(specification);
    job.shard_rows.assign(kShardsMax, 1);
    job.status = status_with_nodes(512);
    EXPECT_LE(size_of_message(job), kMessageBytes);
  }
  gradmill::JobSpecification too_large = largest_prediction();
  too_large.prediction()->model.labels.front() += "more";
  EXPECT_THROW(check_specification(too_large), Error);
}

TEST(ResponseBudget, RowsThatOneCallTakesAreBoundedWithTheirPredictions) {
  const std::string values(kCallBytesMax, '\0');
  const auto rows_of = [&](std::uint64_t rows, std::uint64_t features) {
    Rows to;
    to.elements = ElementType::BYTE;
    to.rows = static_cast<std::int32_t>(rows);
    to.features = static_cast<std::int32_t>(features);
    to.values = values.substr(0, rows * features);
    return to;
  };
  const Rows wide = rows_of(kCallBytesMax / 4096, 4096);
  EXPECT_LE(size_of_message(wide), kMessageBytes);
  EXPECT_NO_THROW(static_cast<void>(rows_from(wide)));
  const std::uint64_t most = kCallBytesMax / PredictionLayout{}.row_bytes();
  EXPECT_NO_THROW(static_cast<void>(rows_from(rows_of(most, 1))));
  EXPECT_THROW(static_cast<void>(rows_from(rows_of(most + 1, 1))), Error);
}

}  // namespace
}  // namespace gradmill::wire
