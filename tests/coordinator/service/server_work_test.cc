#include "coordinator/service/server_work.h"

#include <future>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "base/cache_corruption.h"
#include "coordinator/service/memory_store.h"
#include "ml/train_shard.h"

namespace gradmill::coordinator {
namespace {

/// Processes the only round of a job whose validation rows are missing. Aggregates `delta` if it is
/// given, and otherwise validates.
WorkNews answer_without_rows(bool is_dropped, const SharedBytes& delta = nullptr) {
  spdlog::set_level(spdlog::level::off);
  auto specification = std::make_shared<JobSpecification>();
  specification->training().rule.topology.units = {2, 2};
  specification->training().rounds = 1;
  specification->training().validation = {{sha256("gone"), 4}};
  Job job;
  job.id = "job";
  job.number = 1;
  job.specification = specification;

  MemoryStore store;
  BlobRepository blobs(store);
  ModelKeeper models(blobs);
  std::promise<WorkNews> answered;
  ServerWork work(
      1U << 20U,
      models,
      {.is_needless = [&](const auto& /*job*/, auto /*stale*/) { return is_dropped; },
       .answer =
           [&](const std::string& id, WorkNews answer) {
             EXPECT_EQ(id, "job");
             answered.set_value(std::move(answer));
           },
       .version_made = {},
       .drop_unwanted_version = {},
       .load_input = [&](const auto& /*job*/, const BlobRef& ref) { return blobs.get(ref); }});
  work.start();
  const Blob weights = make_blob(ml::initial_parameter_bytes(specification->training().rule));
  if (delta != nullptr) {
    const auto state = std::make_shared<const ml::ServerState>();
    work.add(job, AggregateRound{"job", 1, specification, weights, {Blob{{}, delta}}, {1}, state});
  } else {
    work.add(job, ValidateRound{"job", 1, specification, weights});
  }
  return answered.get_future().get();
}

TEST(ServerWork, ARoundThatCannotBeValidatedIsAnsweredWithTheReason) {
  const WorkNews answer = answer_without_rows(false);
  ASSERT_TRUE(std::holds_alternative<ValidationFailed>(answer));
  EXPECT_EQ(std::get<ValidationFailed>(answer).why.find("round 1 could not be completed: "), 0U);
}

TEST(ServerWork, RejectsAWeightUpdateThatTheDiskHasCorrupted) {
  BlobCache cache({.memory_bytes = 0});
  const SharedBytes delta = cache.hold(share_bytes(std::string(6 * sizeof(float), '\0')));
  EXPECT_TRUE(std::holds_alternative<RoundAggregated>(answer_without_rows(false, delta)));
  corrupt_cache_file(delta);
  EXPECT_TRUE(std::holds_alternative<StepFailed>(answer_without_rows(false, delta)));
}

TEST(ServerWork, ADroppedRoundIsAnsweredWithoutTheWork) {
  const WorkNews answer = answer_without_rows(true);
  ASSERT_TRUE(std::holds_alternative<RoundValidated>(answer));
  EXPECT_FALSE(std::get<RoundValidated>(answer).validation.error);
}

}  // namespace
}  // namespace gradmill::coordinator
