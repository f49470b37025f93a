#include "compute_node/prediction/model_cache.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/error.h"
#include "formats/model_file.h"
#include "formats/model_tensors.h"
#include "protocol/rule_names.h"

namespace gradmill::node {
namespace {

/// What it costs to send a model, in bytes. Calls and preparations take as long as a megabyte does,
/// so that the smallest models do not wait for ever to be worth a place.
std::uint64_t price_of(const LoadedModel& model) {
  constexpr std::uint64_t kOfAnyModel = 1U << 20U;
  return kOfAnyModel + model.bytes();
}

}  // namespace

ml::Network network_from(std::string_view file) {
  formats::ModelFile model = formats::decode_model(file, "the model");
  const auto activation = model.metadata.find("activation");
  if (activation == model.metadata.end() ||
      std::find(kActivationNames.begin(), kActivationNames.end(), activation->second) ==
          kActivationNames.end()) {
    throw invalid_input("the model does not say in its metadata which activation it has");
  }
  return {.topology = std::move(model.topology),
          .objective = formats::objective_of(model.metadata, "the model"),
          .activation = named<ml::Activation>(activation->second, kActivationNames),
          .precision = model.precision,
          .standardization = std::move(model.standardization),
          .parameters = std::move(model.parameters)};
}

LoadedModel::LoadedModel(const Digest& digest, ml::Network network)
    : digest_(digest), network_(std::make_shared<const ml::PreparedNetwork>(std::move(network))) {}

Predictions LoadedModel::predict(const RawRows& rows) {
  if (rows.features != network_->topology().features()) {
    throw invalid_input("the rows have " + std::to_string(rows.features) +
                        " features, the model has " +
                        std::to_string(network_->topology().features()));
  }
  std::unique_ptr<ml::Predictor> predictor;
  {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
      predictor = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (predictor == nullptr) {
    predictor = std::make_unique<ml::Predictor>(network_);
  }
  Predictions result;
  const PredictionLayout layout = this->layout();
  check_call(rows, layout);
  result.classes.resize(rows.rows * layout.class_bytes());
  result.values.resize(rows.rows * layout.value_bytes());
  const auto start = std::chrono::steady_clock::now();
  if (layout.amounts > 0) {
    predictor->tell_amounts(view_of(rows), reinterpret_cast<double*>(result.values.data()));
  } else {
    predictor->predict(view_of(rows),
                       reinterpret_cast<std::uint16_t*>(result.classes.data()),
                       reinterpret_cast<float*>(result.values.data()));
  }
  result.compute_ns =
      std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now() - start)
          .count();
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(predictor));
  return result;
}

void ModelCache::check_size(std::uint64_t bytes) const {
  if (bytes > bytes_max_) {
    throw invalid_input("the model takes " + std::to_string(bytes) +
                        " bytes; the node keeps models of at most " + std::to_string(bytes_max_) +
                        " (its --model-cache-bytes)");
  }
}

std::shared_ptr<LoadedModel> ModelCache::put(const Blob& file) {
  if (std::shared_ptr<LoadedModel> known = find(file.ref.digest)) {
    return known;
  }
  auto model = std::make_shared<LoadedModel>(file.ref.digest, network_from(*file.bytes));
  check_size(model->bytes());
  const std::lock_guard lock(mutex_);
  if (const auto known = locate(file.ref.digest); known != models_.end()) {
    return known->model;  // Somebody else was faster.
  }
  const std::uint64_t price = price_of(*model);
  const bool is_kept = make_room(model->bytes(), sent_ + price);
  sent_ += price;
  if (is_kept) {
    bytes_ += model->bytes();
    models_.push_front({model, sent_ + price});
  }
  return model;
}

bool ModelCache::make_room(std::uint64_t bytes, std::uint64_t worth_until) {
  std::vector<Models::iterator> by_worth;
  for (auto one = models_.end(); one != models_.begin();) {
    by_worth.push_back(--one);
  }
  std::stable_sort(by_worth.begin(), by_worth.end(), [](const auto& one, const auto& other) {
    return one->worth_until < other->worth_until;
  });
  std::uint64_t left = bytes_;
  auto end = by_worth.begin();
  for (; left + bytes > bytes_max_; ++end) {
    if ((*end)->worth_until > worth_until) {
      return false;
    }
    left -= (*end)->model->bytes();
  }
  std::for_each(by_worth.begin(), end, [&](const auto& one) { models_.erase(one); });
  bytes_ = left;
  return true;
}

ModelCache::Models::iterator ModelCache::locate(const Digest& model) {
  return std::find_if(models_.begin(), models_.end(), [&](const Kept& one) {
    return one.model->digest() == model;
  });
}

std::shared_ptr<LoadedModel> ModelCache::find(const Digest& model) {
  const std::lock_guard lock(mutex_);
  const auto found = locate(model);
  if (found == models_.end()) {
    return nullptr;
  }
  models_.splice(models_.begin(), models_, found);
  found->worth_until = sent_ + price_of(*found->model);
  return found->model;
}

}  // namespace gradmill::node
