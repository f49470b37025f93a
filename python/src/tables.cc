// Binds tables, models and the default training recipe.
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nanobind/ndarray.h>
#include <nanobind/stl/array.h>
#include <nanobind/stl/function.h>
#include <nanobind/stl/map.h>
#include <nanobind/stl/optional.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/string_view.h>
#include <nanobind/stl/vector.h>

#include "bindings.h"
#include "gradmill/train.h"
#include "interruptible.h"

namespace gradmill::python {
namespace {

void bind_leaderboard(nanobind::module_& module) {
  nb::class_<LeaderboardEntry>(module, "LeaderboardEntry")
      .def_ro("candidate", &LeaderboardEntry::candidate)
      .def_ro("learner", &LeaderboardEntry::learner)
      .def_ro("settings", &LeaderboardEntry::settings)
      .def_ro("score", &LeaderboardEntry::score)
      .def_ro("weight", &LeaderboardEntry::weight)
      .def_ro("folds", &LeaderboardEntry::folds)
      .def_ro("kept_epoch", &LeaderboardEntry::kept_epoch)
      .def_ro("seconds", &LeaderboardEntry::seconds)
      .def_ro("hyperparameters", &LeaderboardEntry::hyperparameters);
  nb::class_<Leaderboard>(module, "Leaderboard")
      .def_ro("metric", &Leaderboard::metric)
      .def_ro("validation", &Leaderboard::validation)
      .def_ro("score", &Leaderboard::score)
      .def_ro("baseline", &Leaderboard::baseline)
      .def_ro("latency", &Leaderboard::latency)
      .def_ro("unlimited_latency", &Leaderboard::unlimited_latency)
      .def_ro("loss_increase", &Leaderboard::loss_increase)
      .def_ro("candidates", &Leaderboard::candidates);
}

template <class T, std::size_t Dimensions>
using TableArray = nb::ndarray<const T, nb::ndim<Dimensions>, nb::c_contig, nb::device::cpu>;

template <class T>
void add_table_matrix(Dataset& data, const TableArray<T, 2>& matrix) {
  data.add_columns({std::span<const T>(matrix.data(), matrix.size()), matrix.shape(1)});
}

/// Adds a column per row of `block`. `names` is empty if the columns have none.
void add_column_block(Dataset& data,
                      const std::vector<std::string>& names,
                      const TableArray<double, 2>& block) {
  for (std::size_t k = 0; k < block.shape(0); ++k) {
    data.add_column(names.empty() ? "" : names.at(k),
                    std::span(block.data() + k * block.shape(1), block.shape(1)));
  }
}

/// Adds the columns of a valid matrix in the compressed sparse column format, without duplicates.
void add_sparse_columns(Dataset& data,
                        std::size_t rows,
                        const TableArray<std::int64_t, 1>& starts,
                        const TableArray<std::int64_t, 1>& indices,
                        const TableArray<double, 1>& values) {
  std::vector<double> column;
  for (std::size_t k = 0; k + 1 < starts.size(); ++k) {
    column.assign(rows, 0);
    for (std::int64_t n = starts(k); n < starts(k + 1); ++n) {
      column.at(static_cast<std::size_t>(indices(n))) = values(n);
    }
    data.add_column("", column);
  }
}

void bind_dataset(nb::module_& module) {
  using Strings = std::vector<std::string_view>;  // Views of a list that only the caller holds.
  const nb::call_guard<nb::gil_scoped_release> without_gil{};
  nb::class_<Dataset>(module, "Dataset")
      .def(nb::init<>())
      .def_prop_ro("rows", &Dataset::rows)
      .def("add_matrix", &add_table_matrix<double>, without_gil)
      .def("add_matrix", &add_table_matrix<float>, without_gil)
      .def("add_block", &add_column_block, without_gil)
      .def("add_sparse", &add_sparse_columns, without_gil)
      .def(
          "add_numbers",
          [](Dataset& data, const std::string& name, const TableArray<double, 1>& values) {
            data.add_column(name, std::span<const double>(values.data(), values.size()));
          },
          without_gil)
      .def(
          "add_text",
          [](Dataset& data,
             const std::string& name,
             const Strings& values,
             const TableArray<bool, 1>& is_number) {
            data.add_column(name, values, {is_number.data(), is_number.size()});
          },
          without_gil)
      .def(
          "add_labels",
          [](Dataset& data, const std::string& name, const Strings& values) {
            data.add_labels(name, values);
          },
          without_gil)
      .def_prop_ro("column_names", &Dataset::column_names);
  module.def("match_column_names", &match_column_names);
}

constexpr double kTypicalEnsembleWeights = 1e6;

PredictionResult predict_table(const Model& model, Dataset& data, int threads, bool needs_values) {
  constexpr double kTypicalBackboneWeights = 1e8;
  const double weights =
      model.backbone().empty() ? kTypicalEnsembleWeights : kTypicalBackboneWeights;
  return run_computation(
      weights * static_cast<double>(data.rows()), threads, [&](const RunOptions& run) {
        return needs_values ? model.predict(std::move(data), run)
                            : model.predict_classes(std::move(data), run);
      });
}

PredictionResult predict_matrix(const Model& model,
                                const TableArray<double, 2>& rows,
                                int threads) {
  const MatrixView matrix = {std::span(rows.data(), rows.size()), rows.shape(1)};
  return run_computation(kTypicalEnsembleWeights * static_cast<double>(rows.shape(0)),
                         threads,
                         [&](const RunOptions& run) { return model.predict(matrix, run); });
}

Dataset read_for_model(const Model& model, const std::string& path) {
  return run_interruptible([&](const std::stop_token& stop) { return model.read(path, "", stop); });
}

template <auto Method>
PredictionResult run_on_items(const Model& model,
                              const std::vector<InputItem>& items,
                              int threads) {
  return run_interruptible(
      [&](const std::stop_token& stop) { return (model.*Method)(items, {threads, stop}); });
}

Model import_pretrained(const std::string& source) {
  return run_interruptible(
      [&](const std::stop_token& stop) { return Model::import_pretrained(source, stop); });
}

void bind_model(nb::module_& module) {
  // The arrays are views that keep the result alive.
  nb::class_<PredictionResult>(module, "PredictionResult")
      .def_prop_ro("values",
                   [](PredictionResult& result) {
                     return nb::ndarray<nb::numpy, double>(result.values.data(),
                                                           {result.rows, result.outputs});
                   })
      .def_prop_ro("classes",
                   [](PredictionResult& result) {
                     return nb::ndarray<nb::numpy, std::int32_t>(result.classes.data(),
                                                                 {result.classes.size()});
                   })
      .def("apply_threshold", &PredictionResult::apply_threshold)
      .def_ro("errors", &PredictionResult::errors)
      .def_ro("warnings", &PredictionResult::warnings);

  nb::class_<IntervalResult>(module, "IntervalResult")
      .def_ro("lower", &IntervalResult::lower)
      .def_ro("upper", &IntervalResult::upper);

  nb::class_<Model>(module, "Model")
      .def_static("load", &Model::load, nb::call_guard<nb::gil_scoped_release>())
      .def_static("import_pretrained", &import_pretrained)
      .def("read", &read_for_model)
      .def("save", &Model::save, nb::call_guard<nb::gil_scoped_release>())
      .def("__getstate__",
           [](const Model& model) {
             const std::string bytes = model.to_bytes();
             return nb::bytes(bytes.data(), bytes.size());
           })
      .def("__setstate__",
           [](Model& model, const nb::bytes& bytes) {
             new (&model) Model(Model::from_bytes({bytes.c_str(), bytes.size()}));
           })
      .def_prop_ro("input", &Model::input)
      .def_prop_ro("backbone", &Model::backbone)
      .def_prop_ro("has_trained_weights", &Model::has_trained_weights)
      .def_prop_ro("labels", &Model::labels)
      .def_prop_ro("positive_class", &Model::positive_class)
      .def_prop_ro("threshold", &Model::threshold)
      .def_prop_ro("target_labels", &Model::target_labels)
      .def_prop_ro("input_names", &Model::input_names)
      .def_prop_ro("used_input_names", &Model::used_input_names)
      .def_prop_ro("optional_input_names", &Model::optional_input_names)
      .def_prop_ro("sole_text_column", &Model::sole_text_column)
      .def_prop_ro("target_names", &Model::target_names)
      .def_prop_ro("has_column_names", &Model::has_column_names)
      .def_prop_ro("takes_plain_numbers", &Model::takes_plain_numbers)
      .def_prop_ro("metrics", &Model::metrics)
      .def_prop_ro("leaderboard", &Model::leaderboard)
      .def_prop_ro("crosses", &Model::crosses)
      .def_prop_ro("derived_columns", &Model::derived_columns)
      .def("training_summary", &Model::training_summary)
      .def_prop_ro("importances", &Model::importances)
      .def_prop_ro("warnings", &Model::warnings)
      .def_prop_ro("parameters_sha256", &Model::parameters_sha256)
      .def("intervals", &Model::intervals)
      .def("predict_items", &run_on_items<&Model::predict_items>)
      .def("embed", &run_on_items<&Model::embed>)
      .def("predict_matrix", &predict_matrix)
      .def("predict",
           &predict_table,
           nb::arg("data"),
           nb::arg("threads"),
           nb::arg("needs_values") = true,
           "Predict every row, leaving `data` empty.");
}

TrainResult train_on_table(Dataset& data,
                           TrainOptions options,
                           int threads,
                           const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return train(std::move(data), tracked, {threads, stop});
  });
}

TrainResult train_on_paths(const std::string& path,
                           const std::string& validation,
                           TrainOptions options,
                           int threads,
                           const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return train_on_files(path, validation, tracked, {threads, stop});
  });
}

TrainResult train_on_images(const std::vector<InputItem>& images,
                            TrainOptions options,
                            int threads,
                            const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return train_images(images, tracked, {threads, stop});
  });
}

void bind_option_table(nb::module_& module) {
  nb::enum_<OptionType>(module, "OptionType")
      .value("flag", OptionType::kFlag)
      .value("integer", OptionType::kInteger)
      .value("number", OptionType::kNumber)
      .value("duration", OptionType::kDuration)
      .value("choice", OptionType::kChoice)
      .value("text", OptionType::kText)
      .value("text_list", OptionType::kTextList)
      .value("integer_list", OptionType::kIntegerList)
      .value("mapping", OptionType::kMapping);
  nb::class_<OptionInfo>(module, "OptionInfo")
      .def_ro("name", &OptionInfo::name)
      .def_ro("type", &OptionInfo::type)
      .def_ro("help", &OptionInfo::help)
      .def_ro("scopes", &OptionInfo::scopes);
  module.def("list_training_options", &list_training_options);
  module.def("join_list", &join_list);
  module.def("split_list", &split_list);
}

void bind_table_training(nb::module_& module) {
  nb::class_<TrainOptions>(module, "TrainOptions")
      .def(nb::init<>())
      .def_rw("values", &TrainOptions::values)
      .def_rw("sample_weights", &TrainOptions::sample_weights)
      .def_rw("validation", &TrainOptions::validation)
      .def_rw("validation_images", &TrainOptions::validation_images);

  nb::class_<JobProgress>(module, "JobProgress")
      .def(nb::init<>())
      .def_rw("stage", &JobProgress::stage)
      .def_rw("fraction", &JobProgress::fraction)
      .def_rw("unit", &JobProgress::unit)
      .def_rw("done", &JobProgress::done)
      .def_rw("total", &JobProgress::total)
      .def_rw("seconds_left", &JobProgress::seconds_left);

  bind_leaderboard(module);
  nb::class_<TrainResult>(module, "TrainResult")
      .def_ro("model", &TrainResult::model)
      .def_ro("leaderboard", &TrainResult::leaderboard)
      .def_ro("history", &TrainResult::history)
      .def_ro("notes", &TrainResult::notes)
      .def_ro("warnings", &TrainResult::warnings);

  module.def("train",
             &train_on_table,
             nb::arg("data"),
             nb::arg("options"),
             nb::arg("threads"),
             nb::arg("on_progress").none(),
             "Train a model in this process, leaving `data` empty.");
  module.def("train_on_files",
             &train_on_paths,
             nb::arg("path"),
             nb::arg("validation"),
             nb::arg("options"),
             nb::arg("threads"),
             nb::arg("on_progress").none());
  module.def("train_images",
             &train_on_images,
             nb::arg("images"),
             nb::arg("options"),
             nb::arg("threads"),
             nb::arg("on_progress").none());
}

}  // namespace

void bind_tables(nb::module_& module) {
  bind_dataset(module);
  bind_model(module);
  bind_option_table(module);
  bind_table_training(module);
}

}  // namespace gradmill::python
