// The data of a model's plots, which its file stores so that they outlive the training job.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "gradmill/explanation.h"
#include "ml/metrics/scores.h"
#include "model/formats/model_file.h"

namespace gradmill::evaluation {

/// The metadata keys of plots_text() and importance_text().
inline constexpr const char* kPlotsKey = "plots";
inline constexpr const char* kImportanceKey = "importance";
/// Only this many classes have curves.
inline constexpr std::size_t kPlottedClassesMax = 100;

/// What the predictions for labelled rows show, at the resolution of a plot.
struct Plots {
  std::uint64_t rows = 0;
  /// By class index. A class needs rows both with and without it.
  std::map<std::size_t, ml::ClassCurves> curves{};
  ml::Scores::Confusions confusions{};  ///< Empty if the matrix is very large.
  /// Actual minus predicted values of the first regression target, sorted by the predicted value.
  /// Each point is the mean of at least three rows. Beyond about 1000 rows, these are a sample.
  std::vector<ml::CurvePoint> residuals{};
  /// Whether `residuals` are known to include the lowest and the highest. False in files of 0.3.
  bool has_extremes = false;
  // A histogram of the first predicted value. Its edges are the deciles of the actual values,
  // because those of the predictions would tell the folds' members apart from their mean.
  std::vector<float> prediction_edges{};
  std::vector<std::uint64_t> prediction_counts{};
};

/// Summarises `scores` of `classes` classes in a bounded size. The result is reproducible.
[[nodiscard]] Plots plots_of(const ml::Scores& scores, std::size_t classes);

[[nodiscard]] std::string plots_text(const Plots& plots);
/// Returns the plots in a model's metadata; empty if they are absent or malformed.
[[nodiscard]] Plots stored_plots(const formats::ModelFile& model);

/// Return the ClassCurves and the Residuals of thrift/web.thrift.
[[nodiscard]] nlohmann::ordered_json curves_json(const Plots& plots,
                                                 std::size_t index,
                                                 const std::string& label);
[[nodiscard]] nlohmann::ordered_json residuals_json(const Plots& plots);

/// `is_held_out` is false if the importance was measured on training rows.
[[nodiscard]] std::string importance_text(const ImportanceResult& importance, bool is_held_out);
/// Returns the stored mean importance of each of `columns`, which is 0 for one that is not a
/// feature. Returns nothing if the importance is absent or malformed.
[[nodiscard]] std::vector<double> stored_importances(const formats::ModelFile& model,
                                                     const std::vector<std::string>& columns);

}  // namespace gradmill::evaluation
