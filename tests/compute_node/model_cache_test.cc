#include "compute_node/prediction/model_cache.h"

#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "compute_node/worker/task_work.h"
#include "formats/model_file.h"
#include "ml/train_shard.h"

namespace gradmill::node {
namespace {

Blob model_file(std::uint64_t seed,
                const std::string& activation = "relu",
                std::vector<std::uint32_t> units = {3, 4, 5}) {
  ml::TrainingRule rule;
  rule.topology.units = std::move(units);
  rule.seed = seed;
  formats::ModelFile model;
  model.topology = rule.topology;
  if (!activation.empty()) {
    model.metadata["activation"] = activation;
  }
  return make_blob(formats::encode_model_header(model) + ml::initial_parameter_bytes(rule));
}

const std::string& values() {
  static const std::string kValues("\1\2\3\4\5\6", 6);
  return kValues;
}

RawRows rows() { return {ElementType::kByte, 2, 3, values()}; }

std::string refusal_of(const std::string& file) {
  ModelCache models(1 << 20);
  try {
    models.put(make_blob(file));
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    return error.what();
  }
  return "taken";
}

TEST(ModelCache, AnswersByTheModelsThatItHas) {
  ModelCache models(1 << 20);
  const Blob model = model_file(1);
  EXPECT_EQ(models.find(model.ref.digest), nullptr);
  models.put(model);
  models.put(model);
  const std::shared_ptr<LoadedModel> loaded = models.find(model.ref.digest);
  ASSERT_NE(loaded, nullptr);
  const Predictions answer = loaded->predict(rows());
  ServedModel served;
  served.labels.resize(5);
  EXPECT_NO_THROW(check_predictions(answer.view({}), 2, served));
  const std::string floats = [] {
    std::vector<float> all(values().begin(), values().end());
    return std::string(reinterpret_cast<const char*>(all.data()), all.size() * sizeof(float));
  }();
  const Predictions same = loaded->predict({ElementType::kFloat, 2, 3, floats});
  EXPECT_EQ(same.classes, answer.classes);
  EXPECT_EQ(same.values, answer.values);
  EXPECT_THROW(static_cast<void>(loaded->predict({ElementType::kByte, 3, 2, values()})), Error);
}

TEST(ModelCache, DropsWhatWasNotUsedForLongest) {
  ml::PreparedNetwork one(network_from(*model_file(1).bytes));
  ModelCache models(2 * one.bytes());
  for (const std::uint64_t seed : {1U, 2U}) {
    models.put(model_file(seed));
  }
  EXPECT_NE(models.find(model_file(1).ref.digest), nullptr);
  models.put(model_file(3));
  EXPECT_NE(models.find(model_file(1).ref.digest), nullptr);
  EXPECT_EQ(models.find(model_file(2).ref.digest), nullptr);
}

/// Models of two sizes, and calls for them as a coordinator makes them.
class ModelCacheTurns : public testing::Test {
 protected:
  static std::uint64_t bytes_of(const Blob& model) {
    return LoadedModel({}, network_from(*model.bytes)).bytes();
  }
  /// Whether the model had to be sent for it.
  static bool is_sent(ModelCache& models, const Blob& model) {
    if (models.find(model.ref.digest) != nullptr) {
      return false;
    }
    EXPECT_EQ(models.put(model)->digest(), model.ref.digest) << "it answers its call in any case";
    return true;
  }

  const Blob large_ = model_file(1, "relu", {3, 1000, 1000, 5});
  const Blob small_ = model_file(2, "relu", {3, 500, 500, 5});
  const std::uint64_t large_bytes_ = bytes_of(large_);
  const std::uint64_t small_bytes_ = bytes_of(small_);
};

TEST_F(ModelCacheTurns, ASmallModelDoesNotPushOutALargeOneThatIsAskedForByTurns) {
  for (const bool large_first : {true, false}) {
    ModelCache models(large_bytes_ + small_bytes_ - 1);
    int sendings = 0;
    for (int turn = 0; turn < 12; ++turn) {
      const bool is_large = (turn % 2 == 0) == large_first;
      const bool sent = is_sent(models, is_large ? large_ : small_);
      sendings += is_large && sent ? 1 : 0;
    }
    EXPECT_EQ(sendings, 1) << large_first;
  }
}

TEST_F(ModelCacheTurns, ALargeModelThatNobodyAsksForGoes) {
  ModelCache models(large_bytes_ + small_bytes_ - 1);
  is_sent(models, large_);
  std::uint64_t sent = 0;
  while (sent < 2 * large_bytes_ && is_sent(models, small_)) {
    sent += small_bytes_;
  }
  EXPECT_LE(sent, large_bytes_) << "the small one costs no more than the large one would";
  EXPECT_EQ(models.find(large_.ref.digest), nullptr);
}

TEST_F(ModelCacheTurns, ALargeModelThatNobodyAsksForGoesForManySmallOnes) {
  ModelCache models(large_bytes_ + small_bytes_);  // Beside it there is room for one of them.
  is_sent(models, large_);
  const std::vector<Blob> small = {
      small_, model_file(3, "relu", {3, 500, 500, 5}), model_file(4, "relu", {3, 500, 500, 5})};
  int rounds = 0;
  for (bool any_sent = true; any_sent && rounds < 10; ++rounds) {
    any_sent = false;
    for (const Blob& model : small) {
      any_sent = is_sent(models, model) || any_sent;
    }
  }
  EXPECT_LE(rounds, 4);
  EXPECT_EQ(models.find(large_.ref.digest), nullptr);
}

TEST(ModelCache, RefusesAModelThatWouldPushOutAllOthers) {
  const std::uint64_t bytes = LoadedModel({}, network_from(*model_file(1).bytes)).bytes();
  ModelCache models(bytes - 1);
  try {
    models.put(model_file(1));
    ADD_FAILURE() << "it was taken";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    EXPECT_EQ(error.what(),
              "the model needs " + std::to_string(bytes) + " bytes; the node's limit is " +
                  std::to_string(bytes - 1) + " (its --model-cache-bytes)");
  }
}

TEST(ModelCache, KeepsTheWorkspacesOfFewModels) {
  ModelCache models(64 << 20);
  std::vector<std::shared_ptr<LoadedModel>> all;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    all.push_back(models.put(model_file(seed)));
    static_cast<void>(all.back()->predict(rows()));
  }
  static_cast<void>(all[1]->predict(rows()));  // A call that began long ago.
  static_cast<void>(models.find(all[0]->digest())->predict(rows()));
  for (std::size_t n = 0; n < all.size(); ++n) {
    EXPECT_EQ(all[n]->idle_workspaces(), n == 0 || n >= 25 ? 1U : 0U) << n;
  }
}

TEST(ModelCache, RefusesWhatIsNoModel) {
  EXPECT_NE(refusal_of("nonsense"), "taken");
  EXPECT_NE(
      refusal_of(std::string(*model_file(1, "").bytes)).find("does not specify an activation"),
      std::string::npos);
  EXPECT_NE(refusal_of(std::string(*model_file(1, "swish").bytes)).find("activation 'swish'"),
            std::string::npos);
  const std::string whole(*model_file(1).bytes);
  EXPECT_NE(refusal_of(whole.substr(0, whole.size() - 1)), "taken");
}

TEST(ModelCache, ServesManyAtATime) {
  ModelCache models(1 << 20);
  const Blob model = model_file(1);
  const std::shared_ptr<LoadedModel> loaded = models.put(model);
  const Predictions expected = loaded->predict(rows());
  std::vector<std::jthread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&] {
      for (int n = 0; n < 200; ++n) {
        EXPECT_EQ(loaded->predict(rows()).classes, expected.classes);
      }
    });
  }
}

TEST(LongBatch, CanBeStoppedAndHasTheBitsOfOneCall) {
  constexpr std::uint32_t kRows = 2600;  // Two parts.
  SampleCache samples(0);
  BlobCache blobs;
  ModelCache models(1 << 30);
  const Blob file = model_file(1, "relu", {3, 1000, 1000, 5});
  const std::shared_ptr<LoadedModel> model = models.put(file);
  std::string values;
  for (std::uint32_t n = 0; n < 3 * kRows; ++n) {
    values += static_cast<char>(n % 17);
  }
  TaskRequest request;
  request.weights = file.ref;
  request.batch.emplace().rows = {ElementType::kByte, kRows, 3, values};
  const std::unique_ptr<TaskWork> work = work_of(request, {blobs, samples, models});
  ASSERT_TRUE(work->gather().empty());
  ml::Trainer trainer(1);
  TaskAnswer answer;
  std::stop_source stop;
  EXPECT_EQ(work->compute(trainer, stop.get_token(), answer),
            packed(model->predict(request.batch->rows)));
  stop.request_stop();
  EXPECT_FALSE(work->compute(trainer, stop.get_token(), answer));
  EXPECT_EQ(answer.state, TaskState::kCancelled);
}

}  // namespace
}  // namespace gradmill::node
