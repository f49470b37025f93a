#include "ml/learners/trees/tree_grower.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <xgboost/c_api.h>
#include <xgboost/version_config.h>

#include "base/error.h"

namespace gradmill::ml {
namespace {

/// Calls a function of XGBoost's C API, and throws Error(kFailed) if it fails.
void call_xgboost(auto* function, auto... arguments) {
  int status = 0;
  // Even with one thread, XGBoost indexes its buffers by omp_get_thread_num(). A team of its own
  // makes that zero when the caller is in a parallel region.
#pragma omp parallel num_threads(1)
  status = function(arguments...);
  if (status != 0) {
    const std::string message = XGBGetLastError();  // A stack trace follows the first line.
    throw Error(ErrorCode::kFailed, "XGBoost failed: " + message.substr(0, message.find('\n')));
  }
}

/// Returns ascending thresholds that divide `values` into at most `bins` bins. A bin gets an equal
/// share of the remaining rows, or a single value if there are enough bins for that.
std::vector<float> bin_thresholds(std::vector<float> values, std::size_t bins) {
  std::ranges::sort(values);
  std::vector<std::size_t> starts;  // Of all distinct values but the least.
  for (std::size_t n = 1; n < values.size(); ++n) {
    if (values[n - 1] < values[n]) {
      starts.push_back(n);
    }
  }
  std::vector<float> thresholds;
  for (std::size_t n = 0, first = 0; n < starts.size(); ++n) {
    const std::size_t bins_left = bins - thresholds.size();
    if (starts.size() - n < bins_left || (starts[n] - first) * bins_left >= values.size() - first) {
      first = starts[n];
      // Not halfway, where a new round number could lie, whose side would depend on its rounding.
      const float middle = 0.513F * values[first - 1] + 0.487F * values[first];
      thresholds.push_back(middle > values[first - 1] && middle < values[first] ? middle
                                                                                : values[first]);
    }
  }
  return thresholds;
}

}  // namespace

std::string xgboost_version() {
  int major = 0;
  int minor = 0;
  int patch = 0;
  XGBoostVersion(&major, &minor, &patch);
  return fmt::format("{}.{}.{}", major, minor, patch);
}

TreeGrower::TreeGrower(const TreeConfig& config, std::vector<float> inputs, std::size_t width)
    : config_(config), matrix_(nullptr, &XGDMatrixFree), booster_(nullptr, &XGBoosterFree) {
  const std::size_t rows = inputs.size() / width;
  std::vector<float> values(rows);
  for (std::size_t input = 0; input < width; ++input) {
    for (std::size_t row = 0; row < rows; ++row) {
      values[row] = inputs[row * width + input];
    }
    // Constant inputs only cost time, but XGBoost needs at least one column.
    if (std::vector<float> thresholds = bin_thresholds(values, config.bins);
        !thresholds.empty() || (columns_.empty() && input + 1 == width)) {
      columns_.push_back(static_cast<std::int32_t>(input));
      thresholds_.push_back(std::move(thresholds));
    }
  }
  float* bin = inputs.data();
  for (const float* row = bin; row < inputs.data() + inputs.size(); row += width) {
    for (std::size_t n = 0; n < columns_.size(); ++n) {
      *bin++ = static_cast<float>(std::ranges::upper_bound(thresholds_[n], row[columns_[n]]) -
                                  thresholds_[n].begin());
    }
  }
  DMatrixHandle matrix = nullptr;
  call_xgboost(XGDMatrixCreateFromMat_omp,
               inputs.data(),
               rows,
               columns_.size(),
               NAN,
               &matrix,
               /*nthread=*/1);
  matrix_.reset(matrix);
}

void TreeGrower::restart(std::uint32_t seed) {
  booster_.reset();
  DMatrixHandle matrix = matrix_.get();
  BoosterHandle booster = nullptr;
  call_xgboost(XGBoosterCreate, &matrix, 1U, &booster);
  booster_.reset(booster);
  const auto set = [booster](const char* name, auto value) {
    call_xgboost(XGBoosterSetParam, booster, name, fmt::format("{}", value).c_str());
  };
  set("nthread", 1);
  set("verbosity", 0);
  set("tree_method", "hist");
  set("base_score", 0);
  set("seed", seed);
  if (const std::uint32_t trees = trees_per_round(config_.problem); trees > 1) {
    set("num_class", trees);
  }
  set("eta", config_.learning_rate);
  set("max_depth", config_.depth);
  set("colsample_bynode", config_.column_fraction);
  set("min_child_weight", config_.min_child_weight);
  set("lambda", config_.l2);
  set("max_bin", config_.bins + 1);  // Enough to keep every bin.
}

void TreeGrower::grow(std::span<float> gradients, std::span<float> hessians) {
#if XGBOOST_VER_MAJOR * 100 + XGBOOST_VER_MINOR >= 201
  const auto array_interface = [width = trees_per_round(config_.problem)](std::span<float> values) {
    return fmt::format(R"({{"data":[{},true],"shape":[{},{}],"typestr":"<f4","version":3}})",
                       reinterpret_cast<std::uintptr_t>(values.data()),
                       values.size() / width,
                       width);
  };
  call_xgboost(XGBoosterTrainOneIter,
               booster_.get(),
               matrix_.get(),
               /*iter=*/0,
               array_interface(gradients).c_str(),
               array_interface(hessians).c_str());
#else
  call_xgboost(XGBoosterBoostOneIter,
               booster_.get(),
               matrix_.get(),
               gradients.data(),
               hessians.data(),
               gradients.size());
#endif
}

std::span<const float> TreeGrower::sums() {
  constexpr const char* kMargins =
      R"({"type":1,"training":true,"iteration_begin":0,"iteration_end":0,"strict_shape":true})";
  const bst_ulong* shape = nullptr;
  bst_ulong rank = 0;
  const float* values = nullptr;
  call_xgboost(
      XGBoosterPredictFromDMatrix, booster_.get(), matrix_.get(), kMargins, &shape, &rank, &values);
  return {values, shape[0] * shape[1]};
}

Forest TreeGrower::forest() {
  bst_ulong size = 0;
  const char* bytes = nullptr;
  call_xgboost(XGBoosterSaveModelToBuffer, booster_.get(), R"({"format":"ubj"})", &size, &bytes);
  const nlohmann::json model = nlohmann::json::from_ubjson(bytes, bytes + size);
  Forest forest;
  for (const nlohmann::json& tree :
       model.at("learner").at("gradient_booster").at("model").at("trees")) {
    const nlohmann::json& left = tree.at("left_children");
    const nlohmann::json& right = tree.at("right_children");
    const nlohmann::json& columns = tree.at("split_indices");
    const nlohmann::json& conditions = tree.at("split_conditions");
    std::vector<std::size_t> queue = {0};
    for (std::size_t n = 0; n < queue.size(); ++n) {
      const std::size_t node = queue[n];
      const auto condition = conditions.at(node).get<float>();
      if (left.at(node).get<int>() < 0) {
        forest.features.push_back(Forest::kLeaf);
        forest.values.push_back(condition);
        continue;
      }
      const auto column = columns.at(node).get<std::size_t>();
      // Neither child is empty, so the condition is the number of a bin other than the first.
      forest.features.push_back(columns_.at(column));
      forest.values.push_back(thresholds_[column].at(static_cast<std::size_t>(condition) - 1));
      queue.insert(queue.end(), {left[node].get<std::size_t>(), right.at(node).get<std::size_t>()});
    }
  }
  return forest;
}

}  // namespace gradmill::ml
