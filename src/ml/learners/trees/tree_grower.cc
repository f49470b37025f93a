#include "ml/learners/trees/tree_grower.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <xgboost/c_api.h>

#include "base/error.h"
#include "ml/numerics/bin_thresholds.h"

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

std::string array_interface(std::span<const float> values, std::size_t width) {
  return fmt::format(R"({{"data":[{},true],"shape":[{},{}],"typestr":"<f4","version":3}})",
                     reinterpret_cast<std::uintptr_t>(values.data()),
                     values.size() / width,
                     width);
}

/// Returns a matrix that keeps only a byte or two of each of `values`, [rows, width]. It has the
/// bins of `reference`, unless that is null.
DMatrixHandle quantile_matrix(std::span<const float> values,
                              std::size_t width,
                              std::uint32_t bins,
                              DMatrixHandle reference) {
  struct Source {
    std::string array;
    DMatrixHandle proxy = nullptr;
    bool is_read = false;
  } source = {array_interface(values, width)};
  call_xgboost(XGProxyDMatrixCreate, &source.proxy);
  const std::unique_ptr<void, int (*)(void*)> proxy(source.proxy, &XGDMatrixFree);
  DataIterResetCallback* const reset = [](void* from) {
    static_cast<Source*>(from)->is_read = false;
  };
  XGDMatrixCallbackNext* const next = [](void* from) {
    Source& own = *static_cast<Source*>(from);
    return static_cast<int>(!std::exchange(own.is_read, true) &&
                            XGProxyDMatrixSetDataDense(own.proxy, own.array.c_str()) == 0);
  };
  const std::string settings = fmt::format(R"({{"missing":NaN,"nthread":1,"max_bin":{}}})", bins);
  DMatrixHandle matrix = nullptr;
  call_xgboost(XGQuantileDMatrixCreateFromCallback,
               static_cast<void*>(&source),
               source.proxy,
               reference,
               reset,
               next,
               settings.c_str(),
               &matrix);
  return matrix;
}

}  // namespace

std::string xgboost_version() {
  int major = 0;
  int minor = 0;
  int patch = 0;
  XGBoostVersion(&major, &minor, &patch);
  return fmt::format("{}.{}.{}", major, minor, patch);
}

TreeGrower::TreeGrower(const TreeConfig& config, std::vector<float> inputs)
    : bins_(config.bins + 1),  // Enough for XGBoost to keep every bin.
      matrix_(nullptr, &XGDMatrixFree),
      booster_(nullptr, &XGBoosterFree) {
  constexpr std::size_t kSortedRowsMin = 16'384;
  constexpr std::uint32_t kCoarseBins = 8;
  const std::size_t width = config.inputs.dense_inputs();
  const std::size_t rows = inputs.size() / width;
  const std::size_t stride = std::max<std::size_t>(1, rows / kSortedRowsMin);
  std::vector<float> values(rows / stride);
  for (std::size_t input = 0; input < width; ++input) {
    for (std::size_t n = 0; n < values.size(); ++n) {
      values[n] = inputs[n * stride * width + input];
    }
    std::ranges::sort(values);
    const bool is_coarse = std::ranges::contains(config.coarse_inputs, input);
    const std::uint32_t bins = is_coarse ? std::min(kCoarseBins, config.bins) : config.bins;
    // Constant inputs only cost time, but XGBoost needs at least one column.
    if (std::vector<float> thresholds = bin_thresholds(values, bins);
        !thresholds.empty() || (columns_.empty() && input + 1 == width)) {
      columns_.push_back(static_cast<std::int32_t>(input));
      thresholds_.push_back(std::move(thresholds));
    }
  }
  float* bin = inputs.data();
  for (const float* row = bin; row < inputs.data() + inputs.size(); row += width) {
    for (std::size_t n = 0; n < columns_.size(); ++n) {
      *bin++ = static_cast<float>(bin_of(thresholds_[n], row[columns_[n]]));
    }
  }
  // A few rows that have every bin spare XGBoost from searching all rows for them.
  std::vector<float> all_bins;
  for (std::size_t number = 0; number < config.bins; ++number) {
    for (const std::vector<float>& thresholds : thresholds_) {
      all_bins.push_back(static_cast<float>(std::min(number, thresholds.size())));
    }
  }
  const Handle reference(quantile_matrix(all_bins, columns_.size(), bins_, nullptr),
                         &XGDMatrixFree);
  matrix_.reset(quantile_matrix({inputs.data(), bin}, columns_.size(), bins_, reference.get()));
}

void TreeGrower::restart(const TreeConfig& config, std::uint32_t seed) {
  trees_per_round_ = trees_per_round(config.problem);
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
  if (trees_per_round_ > 1) {
    set("num_class", trees_per_round_);
  }
  set("eta", config.learning_rate);
  set("max_depth", config.depth);
  set("colsample_bynode", config.column_fraction);
  set("min_child_weight", config.min_child_weight);
  set("lambda", config.l2);
  set("max_bin", bins_);
  std::vector<int> directions(columns_.size());
  std::ranges::transform(
      columns_, directions.begin(), [&](std::int32_t input) { return config.direction_of(input); });
  if (std::ranges::count(directions, 0) < std::ssize(directions)) {
    set("monotone_constraints", fmt::format("({})", fmt::join(directions, ",")));
  }
  static_cast<void>(sums());  // From now on XGBoost updates them, which is faster than predicting.
}

void TreeGrower::grow(std::span<float> gradients, std::span<float> hessians) {
  call_xgboost(XGBoosterTrainOneIter,
               booster_.get(),
               matrix_.get(),
               /*iter=*/0,
               array_interface(gradients, trees_per_round_).c_str(),
               array_interface(hessians, trees_per_round_).c_str());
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

Forest TreeGrower::take_forest() {
  bst_ulong size = 0;
  const char* bytes = nullptr;
  call_xgboost(XGBoosterSaveModelToBuffer, booster_.get(), R"({"format":"ubj"})", &size, &bytes);
  const nlohmann::json model = nlohmann::json::from_ubjson(bytes, bytes + size);
  booster_.reset();  // Its buffers are larger than the matrix.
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
