// Binds evaluation, permutation importance, Shapley values and partial dependence.
#include <cstddef>
#include <utility>

#include <nanobind/stl/string.h>
#include <nanobind/stl/string_view.h>
#include <nanobind/stl/vector.h>

#include "bindings.h"
#include "gradmill/evaluation.h"
#include "gradmill/model.h"
#include "interruptible.h"

namespace gradmill::python {
namespace {

void bind_evaluation(nb::module_& module) {
  nb::class_<EvaluationOptions>(module, "EvaluationOptions")
      .def(nb::init<>())
      .def_rw("by", &EvaluationOptions::by)
      .def_rw("groups", &EvaluationOptions::groups)
      .def_rw("weight", &EvaluationOptions::weight)
      .def_rw("weights", &EvaluationOptions::weights)
      .def_rw("resamples", &EvaluationOptions::resamples)
      .def_rw("seed", &EvaluationOptions::seed);
  nb::class_<EvaluationInput>(module, "EvaluationInput")
      .def(nb::init<std::string, Model>())
      .def_rw("path", &EvaluationInput::path)
      .def_rw("data", &EvaluationInput::data)
      .def_rw("targets", &EvaluationInput::targets)
      .def_rw("items", &EvaluationInput::items);
  module.def(
      "evaluate",
      [](std::vector<EvaluationInput> inputs, const EvaluationOptions& options, int threads) {
        return run_interruptible([&](const std::stop_token& stop) {
          return evaluate(std::move(inputs), options, {threads, stop});
        });
      });
  module.def("report_html", &report_html);
}

void bind_importance(nb::module_& module) {
  nb::class_<ImportanceOptions>(module, "ImportanceOptions")
      .def(nb::init<>())
      .def_rw("metric", &ImportanceOptions::metric)
      .def_rw("repeats", &ImportanceOptions::repeats)
      .def_rw("sample_rows", &ImportanceOptions::sample_rows)
      .def_rw("seed", &ImportanceOptions::seed);
  nb::class_<ColumnImportance>(module, "ColumnImportance")
      .def_ro("column", &ColumnImportance::column)
      .def_ro("mean", &ColumnImportance::mean)
      .def_ro("standard_deviation", &ColumnImportance::standard_deviation);
  nb::class_<ImportanceResult>(module, "ImportanceResult")
      .def_ro("metric", &ImportanceResult::metric)
      .def_ro("baseline", &ImportanceResult::baseline)
      .def_ro("columns", &ImportanceResult::columns)
      .def_ro("warnings", &ImportanceResult::warnings);
  module.def(
      "permutation_importance",
      [](const Model& model,
         Dataset& features,
         Dataset* targets,
         const ImportanceOptions& options,
         int threads) {
        return run_interruptible([&](const std::stop_token& stop) {
          return targets == nullptr
                     ? model.permutation_importance(std::move(features), options, {threads, stop})
                     : model.permutation_importance(
                           std::move(features), std::move(*targets), options, {threads, stop});
        });
      },
      nb::arg("model"),
      nb::arg("features"),
      nb::arg("targets").none(),
      nb::arg("options"),
      nb::arg("threads"),
      "Rank the columns, leaving the data sets empty. Without `targets`, `features` has them.");
}

void bind_shapley(nb::module_& module) {
  nb::class_<ShapleyOptions>(module, "ShapleyOptions")
      .def(nb::init<>())
      .def_rw("repeats", &ShapleyOptions::repeats)
      .def_rw("sample_rows", &ShapleyOptions::sample_rows)
      .def_rw("seed", &ShapleyOptions::seed);
  nb::class_<ColumnContribution>(module, "ColumnContribution")
      .def_ro("column", &ColumnContribution::column)
      .def_ro("contributions", &ColumnContribution::contributions)
      .def_ro("standard_errors", &ColumnContribution::standard_errors);
  nb::class_<ShapleyResult>(module, "ShapleyResult")
      .def_ro("base_values", &ShapleyResult::base_values)
      .def_ro("columns", &ShapleyResult::columns)
      .def_ro("warnings", &ShapleyResult::warnings);
  module.def(
      "shapley_values",
      [](const Model& model,
         Dataset& data,
         std::size_t row,
         const ShapleyOptions& options,
         int threads) {
        return run_interruptible([&](const std::stop_token& stop) {
          return model.shapley_values(std::move(data), row, options, {threads, stop});
        });
      },
      "Explain one row, leaving the data set empty.");
}

void bind_dependence(nb::module_& module) {
  nb::class_<DependenceOptions>(module, "DependenceOptions")
      .def(nb::init<>())
      .def_rw("points", &DependenceOptions::points)
      .def_rw("sample_rows", &DependenceOptions::sample_rows)
      .def_rw("seed", &DependenceOptions::seed);
  nb::class_<DependenceResult>(module, "DependenceResult")
      .def_ro("type", &DependenceResult::type)
      .def_ro("values", &DependenceResult::values)
      .def_ro("numbers", &DependenceResult::numbers)
      .def_ro("means", &DependenceResult::means)
      .def_ro("warnings", &DependenceResult::warnings);
  module.def(
      "partial_dependence",
      [](const Model& model,
         Dataset& data,
         const std::string& column,
         const DependenceOptions& options,
         int threads) {
        return run_interruptible([&](const std::stop_token& stop) {
          return model.partial_dependence(std::move(data), column, options, {threads, stop});
        });
      },
      "Vary one column, leaving the data set empty.");
}

}  // namespace

void bind_explanations(nb::module_& module) {
  bind_evaluation(module);
  bind_importance(module);
  bind_shapley(module);
  bind_dependence(module);
}

}  // namespace gradmill::python
