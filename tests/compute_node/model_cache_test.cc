#include "compute_node/worker/model_cache.h"

#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/train_shard.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"

namespace gradmill::node {
namespace {

Blob model_file(std::uint64_t seed) {
  ml::TrainingConfig rule;
  rule.topology.units = {3, 4, 5};
  rule.seed = seed;
  return make_blob(
      formats::file_bytes(formats::mlp_model(rule, ml::initial_parameter_bytes(rule))));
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

TEST(ModelCache, PredictsWithCachedModels) {
  ModelCache models(1 << 20);
  const Blob model = model_file(1);
  EXPECT_EQ(models.find(model.ref.digest), nullptr);
  models.put(model);
  models.put(model);
  const ModelPtr loaded = models.find(model.ref.digest);
  ASSERT_NE(loaded, nullptr);
  const Predictions answer = loaded->predict(rows(), {});
  ServedModel served;
  served.labels.resize(5);
  EXPECT_NO_THROW(check_predictions(answer.view({}), 2, served));
  const std::string floats = [] {
    std::vector<float> all(values().begin(), values().end());
    return std::string(reinterpret_cast<const char*>(all.data()), all.size() * sizeof(float));
  }();
  const Predictions same = loaded->predict(RawRows{ElementType::kFloat, 2, 3, floats}, {});
  EXPECT_EQ(same.classes, answer.classes);
  EXPECT_EQ(same.values, answer.values);
  EXPECT_THROW(static_cast<void>(loaded->predict(RawRows{ElementType::kByte, 3, 2, values()}, {})),
               Error);
}

TEST(ModelCache, EvictsTheLeastRecentlyUsedModel) {
  ModelCache models(2 * model::load_served_model(model_file(1).bytes)->bytes());
  for (const std::uint64_t seed : {1U, 2U}) {
    models.put(model_file(seed));
  }
  EXPECT_NE(models.find(model_file(1).ref.digest), nullptr);
  models.put(model_file(3));
  EXPECT_NE(models.find(model_file(1).ref.digest), nullptr);
  EXPECT_EQ(models.find(model_file(2).ref.digest), nullptr);
  EXPECT_EQ(models.list(1), std::vector{model_file(1).ref.digest});
}

TEST(ModelCache, RefusesAModelThatWouldPushOutAllOthers) {
  const std::uint64_t bytes = model::load_served_model(model_file(1).bytes)->bytes();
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

TEST(ModelCache, RejectsInvalidFiles) {
  EXPECT_NE(refusal_of("nonsense"), "taken");
  const std::string whole(*model_file(1).bytes);
  EXPECT_NE(refusal_of(whole.substr(0, whole.size() - 1)), "taken");
}

TEST(ModelCache, ServesConcurrentRequests) {
  ModelCache models(1 << 20);
  const Blob model = model_file(1);
  const ModelPtr loaded = models.put(model);
  const Predictions expected = loaded->predict(rows(), {});
  std::vector<std::jthread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&] {
      for (int n = 0; n < 200; ++n) {
        EXPECT_EQ(loaded->predict(rows(), {}).classes, expected.classes);
      }
    });
  }
}

}  // namespace
}  // namespace gradmill::node
