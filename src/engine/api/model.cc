#include "gradmill/model.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/processors.h"
#include "engine/api/api_access.h"
#include "engine/decimal_separator.h"
#include "engine/prediction_json.h"
#include "model/evaluation/trained_model.h"
#include "model/exchange/model_format.h"
#include "model/scoring.h"
#include "table/read_table.h"

namespace gradmill {

struct Model::Impl {
  formats::ModelFile file;
  std::shared_ptr<const model::Model> loaded;
  std::vector<std::string> input_names;
  std::vector<std::size_t> used_inputs;  // The index in `input_names` of each encoded column.
};

namespace {

PredictionResult predict_to_arrays(const model::Model& loaded,
                                   const model::Batch& batch,
                                   const RunOptions& options) {
  const Predictions predictions =
      loaded.predict(batch, {engine::thread_count(options), options.stop});
  const PredictionsView view = predictions.view(loaded.layout());
  const bool is_classifier = view.layout.target_count == 0;
  PredictionResult result;
  result.rows = view.rows();
  result.outputs = is_classifier ? view.layout.probabilities : view.layout.target_count;
  result.values.assign(result.rows * result.outputs, std::numeric_limits<double>::quiet_NaN());
  result.classes.assign(is_classifier ? result.rows : 0, -1);
  for (std::size_t row = 0; row < result.rows; ++row) {
    double* const values = result.values.data() + row * result.outputs;
    if (const std::optional<RowPrediction> predicted = view.at(row); !predicted) {
      result.errors[row] = engine::prediction_error_message(view, row);
    } else if (is_classifier) {
      result.classes[row] = predicted->index;
      std::ranges::copy(predicted->probabilities, values);
    } else {
      std::ranges::copy(predicted->values, values);
    }
  }
  return result;
}

}  // namespace

int engine::thread_count(const RunOptions& options) {
  constexpr int kApiThreadsMax = 1024;
  if (options.threads < 0 || options.threads > kApiThreadsMax) {
    throw invalid_input(fmt::format("threads must be from 0 to {}", kApiThreadsMax));
  }
  static const int processors = usable_processors();  // Slower than predicting one row.
  return options.threads > 0 ? options.threads : processors;
}

Model engine::ApiAccess::make_model(formats::ModelFile file, const std::string& name) {
  auto impl = std::make_shared<Model::Impl>();
  impl->loaded = model::load_model(file, name, model::Probabilities::kAll);
  impl->file = std::move(file);
  const table::Encoder& encoder = impl->loaded->signature().encoder;
  std::map<std::string_view, std::size_t> positions;
  for (const std::string& column : encoder.header().names) {
    if (std::ranges::count(encoder.header().targets, column) == 0) {
      positions[column] = impl->input_names.size();
      impl->input_names.push_back(column);
    }
  }
  for (const table::EncodedColumn& column : encoder.columns()) {
    const auto found = positions.find(column.name);
    if (found == positions.end()) {
      throw invalid_input(name + ": the model's encoder does not match its column names");
    }
    impl->used_inputs.push_back(found->second);
  }
  return Model(std::move(impl));
}

Model::Model(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}

Model Model::load(const std::string& path) {
  return engine::ApiAccess::make_model(exchange::read_model_file(path), path);
}

void Model::save(const std::string& path) const { exchange::write_model_file(path, impl_->file); }

Model Model::from_bytes(std::string_view bytes) {
  const std::string name = "the serialised model";
  formats::ModelFile file = formats::decode_model(bytes, name);
  formats::convert_logistic_to_softmax(file, name);
  return engine::ApiAccess::make_model(std::move(file), name);
}

std::string Model::to_bytes() const {
  return formats::encode_model_header(impl_->file) + impl_->file.parameters;
}

const std::vector<std::string>& Model::labels() const { return impl_->loaded->signature().labels; }

std::vector<std::string> Model::input_names() const { return impl_->input_names; }

bool Model::has_column_names() const {
  return impl_->loaded->signature().encoder.header().has_header;
}

const std::vector<std::string>& Model::target_names() const {
  return impl_->loaded->signature().encoder.header().targets;
}

std::map<std::string, double> Model::metrics() const {
  return evaluation::stored_metrics(impl_->file);
}

std::string Model::parameters_sha256() const { return sha256(impl_->file.parameters).hex(); }

Dataset Model::read(const std::string& path) const {
  const std::vector<std::string> files = table::list_table_files(path);
  return engine::ApiAccess::make_dataset(
      {engine::read_like_training_data(impl_->loaded->signature().encoder, files), files});
}

PredictionResult engine::predict_table(const model::Model& loaded,
                                       Dataset data,
                                       const RunOptions& options) {
  engine::SourceTable& source = engine::ApiAccess::contents(data);
  model::Rows incomplete;
  loaded.signature().prepare_table(source.table, source.files.front(), &incomplete);
  const model::Rows rows = model::rows_from(0, source.table.rows());
  PredictionResult result =
      predict_to_arrays(loaded, model::TableRows{&source.table, rows, incomplete}, options);
  result.warnings = std::move(source.table.notes);
  return result;
}

PredictionResult Model::predict(Dataset data, const RunOptions& options) const {
  return engine::predict_table(*impl_->loaded, std::move(data), options);
}

PredictionResult Model::predict(const MatrixView& matrix, const RunOptions& options) const {
  const std::size_t rows = engine::matrix_rows(matrix);
  if (matrix.columns != impl_->input_names.size()) {
    throw invalid_input(fmt::format("the matrix has {} columns; the model expects {}",
                                    matrix.columns,
                                    impl_->input_names.size()));
  }
  table::CellRows records;
  records.cells.reserve(rows * impl_->used_inputs.size());
  std::visit(
      [&](auto values) {
        for (std::size_t row = 0; row < rows; ++row) {
          for (const std::size_t column : impl_->used_inputs) {
            records.cells.push_back(engine::numeric_cell(values[row * matrix.columns + column]));
          }
        }
      },
      matrix.values);
  return predict_to_arrays(*impl_->loaded, model::RecordRows{&records, rows}, options);
}

std::map<std::string, double> Model::evaluate(Dataset data, const RunOptions& options) const {
  engine::SourceTable& source = engine::ApiAccess::contents(data);
  model::Rows incomplete;
  impl_->loaded->signature().prepare_table(source.table, source.files.front(), &incomplete);
  return model::measure(
      *impl_->loaded, source.table, {engine::thread_count(options), options.stop}, incomplete);
}

}  // namespace gradmill
