#include "model/evaluation/plots.h"

#include <algorithm>
#include <cmath>
#include <span>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/strict_json.h"
#include "base/number.h"
#include "ml/numerics/bin_thresholds.h"

namespace gradmill::evaluation {
namespace {

using PlotPoints = std::vector<ml::CurvePoint>;

constexpr std::size_t kRowsPerPoint = 3;
constexpr std::size_t kNameBytesMax = 200;  // The model's header has limited space.

double to_significant_digits(double value, int digits) {
  return parse_real<double>(fmt::format("{:.{}g}", value, digits)).value_or(value);
}

/// Keeps the ends of a curve, and up to about `points` evenly spaced points between them.
void thin_curve(PlotPoints& curve, std::size_t points) {
  const std::size_t stride = 1 + curve.size() / points;
  PlotPoints kept;
  for (std::size_t n = 0; n < curve.size(); ++n) {
    // The turn towards the corner is the point that a good classifier's curve must not lose.
    const bool is_corner = n > 0 && n + 1 < curve.size() && (curve[n].y == 1) &&
                           (curve[n - 1].y != 1 || curve[n + 1].y != 1);
    if (n % stride == 0 || n + 1 == curve.size() || is_corner) {
      kept.push_back({std::round(curve[n].x * 1e4) / 1e4, std::round(curve[n].y * 1e4) / 1e4});
    }
  }
  curve = std::move(kept);
}

/// Rounds one coordinate of the non-empty `points` to a hundredth of its range.
void snap_to_grid(PlotPoints& points, double ml::CurvePoint::* axis, int digits) {
  const auto ends = std::ranges::minmax(points, {}, axis);
  const double step = to_significant_digits(ends.max.*axis / 100 - ends.min.*axis / 100, 2);
  for (ml::CurvePoint& point : points) {
    double& value = point.*axis;
    value = to_significant_digits(step > 0 ? std::round(value / step) * step : value, digits);
  }
}

/// Replaces the points of single rows by coarse means of nearby points (microaggregation), because
/// a point would reveal the target of its row, and its position in the list would identify the row.
PlotPoints aggregated(PlotPoints points) {
  const auto by_x = [](ml::CurvePoint point) { return std::pair(point.x, point.y); };
  const auto by_y = [](ml::CurvePoint point) { return std::pair(point.y, point.x); };
  const std::size_t groups = points.size() / kRowsPerPoint;
  const auto start = [&](std::size_t group) {  // The last group takes the remainder.
    return group < groups ? points.begin() + static_cast<std::ptrdiff_t>(group * kRowsPerPoint)
                          : points.end();
  };
  // Tall strips keep the spread of the residuals, which is what the plot is for.
  const auto strip = static_cast<std::size_t>(2 * std::sqrt(static_cast<double>(groups)));
  std::ranges::sort(points, {}, by_x);
  PlotPoints means(groups);
  for (std::size_t group = 0; group < groups; ++group) {
    if (group % strip == 0) {
      std::ranges::sort(start(group), start(group + strip), {}, by_y);
    }
    const std::span<const ml::CurvePoint> members(start(group), start(group + 1));
    for (const auto [x, y] : members) {
      means[group].x += x / static_cast<double>(members.size());
      means[group].y += y / static_cast<double>(members.size());
    }
  }
  if (!means.empty()) {
    snap_to_grid(means, &ml::CurvePoint::x, 14);
    snap_to_grid(means, &ml::CurvePoint::y, 2);
  }
  std::ranges::sort(means, {}, by_x);
  return means;
}

PlotPoints residual_points(const ml::Scores& scores) {
  PlotPoints points;
  for (const auto* const rows : {&scores.examples(), &scores.extremes()}) {
    for (const auto& [actual, predicted] : *rows) {
      if (std::isfinite(actual - predicted)) {
        points.push_back({predicted, actual - predicted});
      }
    }
  }
  return aggregated(std::move(points));
}

void add_prediction_histogram(const ml::Scores& scores, Plots& plots) {
  std::vector<float> actual;
  for (const auto& example : scores.examples()) {
    actual.push_back(static_cast<float>(std::clamp(example.first, -1e38, 1e38)));
  }
  std::ranges::sort(actual);
  plots.prediction_edges = ml::bin_thresholds(actual, 10);
  plots.prediction_counts.resize(plots.prediction_edges.size() + 1);
  for (const auto& example : scores.examples()) {
    ++plots.prediction_counts[ml::bin_of(
        plots.prediction_edges, static_cast<float>(std::clamp(example.second, -1e38, 1e38)))];
  }
}

std::vector<double> flat_points(const PlotPoints& points) {
  std::vector<double> flat;
  for (const auto [x, y] : points) {
    flat.insert(flat.end(), {x, y});
  }
  return flat;
}

PlotPoints paired_points(const nlohmann::json& flat) {
  PlotPoints points;
  for (std::size_t n = 0; n < flat.size(); n += 2) {
    points.push_back({flat.at(n).get<double>(), flat.at(n + 1).get<double>()});
  }
  return points;
}

/// Reads an integer below `end`. The library's conversion would accept any number.
std::uint64_t stored_count(const nlohmann::json& value, std::uint64_t end = INT64_MAX) {
  require_input(value.is_number_unsigned() && value.get<std::uint64_t>() < end, "invalid count");
  return value.get<std::uint64_t>();
}

}  // namespace

Plots plots_of(const ml::Scores& scores, std::size_t classes) {
  constexpr std::size_t kCellsMax = 5000;
  Plots plots = {.rows = scores.rows(), .residuals = residual_points(scores)};
  plots.has_extremes = !plots.residuals.empty();
  if (!scores.examples().empty()) {
    add_prediction_histogram(scores, plots);
  }
  if (scores.confusions().size() <= kCellsMax) {
    plots.confusions = scores.confusions();
  }
  for (std::size_t k = 0; k < classes && plots.curves.size() < kPlottedClassesMax; ++k) {
    if (scores.has_curves(k)) {
      ml::ClassCurves& curves = plots.curves[k] = scores.curves(k);
      for (PlotPoints* const curve : {&curves.roc, &curves.precision_recall, &curves.calibration}) {
        thin_curve(*curve, std::clamp<std::size_t>(1000 / classes, 25, 150));
      }
    }
  }
  return plots;
}

std::string plots_text(const Plots& plots) {
  nlohmann::json stored = {{"rows", plots.rows}, {"residuals", flat_points(plots.residuals)}};
  if (!plots.residuals.empty()) {
    stored["rows_per_point"] = kRowsPerPoint;
  }
  if (plots.has_extremes) {
    stored["has_extremes"] = true;
  }
  if (!plots.prediction_counts.empty()) {
    stored["prediction_edges"] = plots.prediction_edges;
    stored["prediction_counts"] = plots.prediction_counts;
  }
  for (const auto& [index, curves] : plots.curves) {
    stored["classes"].push_back({index, curves.positives, curves.auc, curves.average_precision});
    stored["roc"].push_back(flat_points(curves.roc));
    stored["precision_recall"].push_back(flat_points(curves.precision_recall));
    stored["calibration"].push_back(flat_points(curves.calibration));
  }
  for (const auto& [cell, rows] : plots.confusions) {
    stored["confusion"].push_back({cell.first, cell.second, rows});
  }
  return stored.dump();
}

Plots stored_plots(const formats::ModelFile& model) try {
  nlohmann::json stored = formats::parse_strict_json(model.metadata_value(kPlotsKey), kPlotsKey);
  const auto class_index = [&](const nlohmann::json& value) {
    return static_cast<std::uint32_t>(stored_count(value, model.problem.class_count()));
  };
  Plots plots = {.rows = stored_count(stored["rows"]),
                 .residuals = paired_points(stored["residuals"]),
                 .has_extremes = stored["has_extremes"] == true};
  if (!stored.contains("rows_per_point")) {  // Formats 6 and 7 have a point per row.
    plots.residuals = aggregated(std::move(plots.residuals));
  }
  for (std::size_t n = 0; n < stored["classes"].size(); ++n) {
    const nlohmann::json& summary = stored["classes"].at(n);
    plots.curves[class_index(summary.at(0))] = {stored_count(summary.at(1)),
                                                paired_points(stored["roc"].at(n)),
                                                paired_points(stored["precision_recall"].at(n)),
                                                paired_points(stored["calibration"].at(n)),
                                                summary.at(2).get<double>(),
                                                summary.at(3).get<double>()};
  }
  for (const nlohmann::json& cell : stored["confusion"]) {
    plots.confusions[{class_index(cell.at(0)), class_index(cell.at(1))}] = stored_count(cell.at(2));
  }
  plots.prediction_edges = stored.value("prediction_edges", std::vector<float>());
  plots.prediction_counts = stored.value("prediction_counts", std::vector<std::uint64_t>());
  return plots;
} catch (const Error&) {
  return {};
} catch (const nlohmann::json::exception&) {
  return {};
}

nlohmann::ordered_json curves_json(const Plots& plots,
                                   std::size_t index,
                                   const std::string& label) {
  const auto points_json = [](const PlotPoints& points) {
    auto list = nlohmann::ordered_json::array();
    for (const auto [x, y] : points) {
      list.push_back({{"x", x}, {"y", y}});
    }
    return list;
  };
  const ml::ClassCurves& curves = plots.curves.at(index);
  return {{"label", label},
          {"rows", plots.rows},
          {"positives", curves.positives},
          {"roc", points_json(curves.roc)},
          {"precision_recall", points_json(curves.precision_recall)},
          {"calibration", points_json(curves.calibration)},
          {"auc", curves.auc},
          {"average_precision", curves.average_precision}};
}

nlohmann::ordered_json residuals_json(const Plots& plots) {
  std::vector<double> actual;
  std::vector<double> predicted;
  for (const auto [value, residual] : plots.residuals) {
    actual.push_back(value + residual);
    predicted.push_back(value);
  }
  return {{"actual", actual},
          {"predicted", predicted},
          {"rows", plots.rows},
          {"has_extremes", plots.has_extremes}};
}

std::string importance_text(const ImportanceResult& importance, bool is_held_out) {
  nlohmann::json stored = {
      {"metric", importance.metric}, {"rows", importance.rows}, {"held_out", is_held_out}};
  for (const auto& [name, mean, deviation] : importance.columns) {
    stored["columns"].push_back({{"name", name.substr(0, kNameBytesMax)},
                                 {"mean", to_significant_digits(mean, 4)},
                                 {"sd", to_significant_digits(deviation, 4)}});
  }
  return stored.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::vector<double> stored_importances(const formats::ModelFile& model,
                                       const std::vector<std::string>& columns) try {
  const nlohmann::json stored =
      formats::parse_strict_json(model.metadata_value(kImportanceKey), kImportanceKey);
  std::map<std::string, double> by_name;
  for (const nlohmann::json& column : stored.at("columns")) {
    by_name[column.at("name").get<std::string>()] = column.at("mean").get<double>();
  }
  std::vector<double> means;
  means.reserve(columns.size());
  for (const std::string& name : columns) {
    means.push_back(by_name[name.substr(0, kNameBytesMax)]);
  }
  return means;
} catch (const Error&) {
  return {};
} catch (const nlohmann::json::exception&) {
  return {};
}

}  // namespace gradmill::evaluation
