#include "compute_node/prediction/model_cache.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/error.h"
#include "formats/model_file.h"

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
  return formats::network_of(formats::decode_model(file, "the model"));
}

LoadedModel::LoadedModel(const Digest& digest, ml::Network network)
    : digest_(digest),
      layout_(layout_of(network)),
      network_(std::make_shared<const ml::PreparedNetwork>(std::move(network))) {}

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
  check_call(rows, layout_);
  Predictions result = gradmill::predict(*predictor, rows, layout_);
  const std::lock_guard lock(mutex_);
  if (keeps_idle_) {
    idle_.push_back(std::move(predictor));
  }
  return result;
}

void LoadedModel::keep_workspaces(bool keep) {
  const std::lock_guard lock(mutex_);
  keeps_idle_ = keep;
  if (!keep) {
    idle_.clear();
  }
}

std::size_t LoadedModel::idle_workspaces() {
  const std::lock_guard lock(mutex_);
  return idle_.size();
}

void ModelCache::check_size(std::uint64_t bytes) const {
  if (bytes > bytes_max_) {
    throw ModelTooLarge("the model needs " + std::to_string(bytes) +
                        " bytes; the node's limit is " + std::to_string(bytes_max_) +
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
    pass_on_workspaces();
  }
  return model;
}

void ModelCache::pass_on_workspaces() {
  constexpr std::ptrdiff_t kWithWorkspaces = 16;
  models_.front().model->keep_workspaces(true);
  if (std::ssize(models_) > kWithWorkspaces) {
    std::next(models_.begin(), kWithWorkspaces)->model->keep_workspaces(false);
  }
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
  pass_on_workspaces();
  found->worth_until = sent_ + price_of(*found->model);
  return found->model;
}

}  // namespace gradmill::node
