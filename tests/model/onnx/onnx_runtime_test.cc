// Exported table models in ONNX Runtime, which scripts/support/fetch-onnxruntime provides.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <numeric>
#include <random>
#include <sstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <onnx/checker.h>

#include "ml/inference/predictor.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "model/onnx/onnx_file.h"
#include "support/paths.h"
#include "table/date_text.h"
#include "table/encode/encoder.h"
#include "table/table_file.h"

namespace gradmill::exchange {
namespace {

using nlohmann::json;

struct Trial {
  table::SchemaOptions schema_options{};
  table::EncoderOptions options{};
  std::uint32_t members = 1;
  bool standardizes = false;
  std::size_t unseen = 0;  ///< Number of trailing rows excluded when fitting the encoder.
};

/// Gives member `n` its own link, width and encoding of ids.
void vary_member(ml::TrainingConfig& config, std::uint32_t n, const table::Encoder& encoder) {
  using ml::InputEncoding;
  constexpr std::array kEncodings = {
      InputEncoding::kEmbedding, InputEncoding::kStatistics, InputEncoding::kOneHot};
  config.output = {static_cast<ml::Link>(n), -2, 2};
  config.inputs = encoder.input_layout();
  config.inputs.clip += static_cast<float>(n);
  config.inputs.statistics = 3;
  for (ml::InputField& field : config.inputs.fields) {
    field.encoding = field.vocabulary > 0 ? kEncodings.at(n) : field.encoding;
    if (field.encoding == InputEncoding::kNumber && n > 0) {
      field = {InputEncoding::kPeriodic};
      config.inputs.periodic_width = 1 + n;
    }
  }
  config.topology.units = {config.inputs.dense_inputs(), 8 + n, config.topology.outputs()};
}

formats::ModelFile random_model(const table::Encoder& encoder,
                                const table::Schema& schema,
                                const Trial& trial) {
  formats::ModelFile model;
  ml::TrainingConfig config = {.activation = ml::Activation::kTanh};
  model.metadata = {{"encoder", encoder.text()}};
  const std::size_t target_count = schema.classes.empty() ? schema.targets.size() : 0;
  if (target_count > 0) {
    config.objective = ml::Objective::kSquaredError;
  } else {
    json labels;
    for (const auto& frequency : schema.classes) {
      labels.push_back(frequency.value);
    }
    model.metadata["labels"] = labels.dump();
  }
  config.topology.units = {static_cast<std::uint32_t>(encoder.features()),
                           8,
                           static_cast<std::uint32_t>(target_count + schema.classes.size())};
  std::mt19937 random(1);
  std::uniform_real_distribution<float> draw(-0.5F, 0.5F);
  model.problem = ml::problem_of(config);
  for (std::uint32_t n = 0; n < trial.members; ++n) {
    if (encoder.is_compact()) {
      vary_member(config, n, encoder);
    }
    std::vector<float> weights(ml::network_bytes(config) / sizeof(float));
    std::generate(weights.begin(), weights.end(), [&] { return draw(random); });
    model.members.push_back({ml::make_mlp_member(config, ml::bytes_from<float>(weights)), n + 1.0});
  }
  for (std::size_t n = 0; trial.standardizes && n < encoder.features() + target_count; ++n) {
    model.problem.standardization.mean.push_back(draw(random));
    model.problem.standardization.deviation.push_back(3 + draw(random));
  }
  return model;
}

json raw_cell(const table::Table& data, const table::EncodedColumn& used, std::size_t row) {
  const table::Column& column =
      *std::find_if(data.columns.begin(), data.columns.end(), [&](const auto& candidate) {
        return candidate.name == used.name;
      });
  const table::Cell cell = column.cells[row];
  const auto* const number = std::get_if<table::NumericInput>(&used.input);
  if (number == nullptr) {
    return column.format_cell(cell);
  }
  if (cell.is_text() && !number->date_format.empty()) {
    return number->date_seconds(column.format_cell(cell)).value();
  }
  return cell.is_number() ? json(cell.number()) : json();
}

json native_predictions(const formats::ModelFile& model,
                        const std::vector<float>& features,
                        std::size_t rows) {
  const std::size_t width = model.problem.outputs;
  std::vector<double> outputs(rows * width);
  ml::Predictor(model.problem, model.members)
      .predict_outputs({rows, model.problem.row_width, features.data()}, outputs.data());
  json result = {{"rows", rows}, {"outputs", outputs}, {"labels", json::array()}};
  const std::vector<std::string> labels = formats::labels_of(model);
  for (std::size_t n = 0; n < rows && !labels.empty(); ++n) {
    const double* const row = &outputs[n * width];
    result["labels"].push_back(
        labels[static_cast<std::size_t>(std::max_element(row, row + width) - row)]);
  }
  return result;
}

/// Checks that the exported graph is small and that ONNX Runtime reproduces gradmill's predictions.
/// Returns "name:type " for each graph input.
std::string compare(table::Table data, const Trial& trial) {
  std::vector<std::uint32_t> rows(data.rows());
  std::iota(rows.begin(), rows.end(), 0U);
  const table::Schema schema = table::infer_schema(data, trial.schema_options);
  const auto encoder = table::Encoder::fitted(
      data, schema, std::span(rows).first(rows.size() - trial.unseen), trial.options);
  const formats::ModelFile model = random_model(encoder, schema, trial);
  const std::string bytes = encode_onnx(model);
  onnx::ModelProto file;
  EXPECT_TRUE(file.ParseFromString(bytes));
  onnx::checker::check_model(file);
  EXPECT_LT(file.graph().node_size(),
            60 + (encoder.is_compact() ? 50 * std::ssize(model.members) : 0) +
                3 * file.graph().input_size());

  json expected = native_predictions(model, encoder.encode(data, rows), rows.size());
  std::string inputs;
  std::size_t first = 0;
  for (const onnx::ValueInfoProto& input : file.graph().input()) {
    const auto& tensor = input.type().tensor_type();
    const auto width = static_cast<std::size_t>(tensor.shape().dim(1).dim_value());
    const char* const type = tensor.elem_type() == onnx::TensorProto::STRING  ? "string"
                             : tensor.elem_type() == onnx::TensorProto::FLOAT ? "float32"
                                                                              : "float64";
    json cells;
    for (std::size_t n = 0; n < rows.size() * width; ++n) {
      cells.push_back(raw_cell(data, encoder.columns().at(first + n % width), n / width));
    }
    first += width;
    expected["inputs"].push_back({{"name", input.name()}, {"type", type}, {"cells", cells}});
    inputs += input.name() + ":" + type + " ";
  }
  const table::TableFile model_file(bytes);
  const table::TableFile case_file(expected.dump());
  const std::string command =
      "cd '" + source_path("") +
      "' && NODE_PATH=build/onnxruntime/node_modules node tests/model/onnx/run_onnx.js '" +
      model_file.path() + "' '" + case_file.path() + "'";
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread.
  EXPECT_EQ(std::system(command.c_str()), 0) << "scripts/support/fetch-onnxruntime must have run";
  return inputs;
}

/// Generates one column per character of `kinds`, plus a label. The last two rows contain unseen
/// categories and missing values.
table::Table synthetic_table(const std::string& kinds, const std::string& names) {
  std::mt19937 random(2);
  const auto below = [&](unsigned bound) { return std::to_string(random() % bound); };
  std::ostringstream text;
  text << names << ",y\n";
  for (int row = 0; row < 80; ++row) {
    const bool is_new = row == 78;
    for (const char kind : kinds) {
      if ((row == 79 && kind != 'a') || (row % 7 == 3 && (kind == 'g' || kind == 'o'))) {
        text << ',';
        continue;
      }
      switch (kind) {
        case 'w':  // Categorical.
        case 'o':  // Categorical with missing values, which adds an "other" category.
        case 'p':  // Binary categorical.
          text << "wört" << (is_new ? "new" : below(kind == 'p' ? 2 : 4));
          break;
        case 'c':  // Integer category codes.
          text << (is_new ? "9" : below(3));
          break;
        case 'd':  // Dates, on both sides of 1970.
          text << 1965 + random() % 60 << "-1" << below(3) << "-2" << below(9) << " 1" << below(9)
               << ":30:00";
          break;
        case 't':  // Unix times within ten seconds.
          text << "170000000" << below(10) << '.' << below(100);
          break;
        default:  // Numeric: 'a' is complete, 'g' has missing values, 'x' has outliers.
          text << below(5) << '.' << below(1000) << (kind == 'x' && row % 39 == 0 ? "e30" : "");
      }
      text << ',';
    }
    text << "kind" << below(3) << '\n';
  }
  return table::table_of(text.str());
}

TEST(OnnxRuntime, AcceptsEachColumnTypeAsANamedInput) {
  Trial trial{.options = {.bins = 4}, .members = 3, .unseen = 2};
  trial.schema_options.types["c"] = table::ColumnType::kCategory;
  EXPECT_EQ(compare(synthetic_table("gwdptoxc", "g,w,d,p,t,o,x,c"), trial),
            "g:float32 w:string d:float64 p:string t:float64 o:string x:float64 c:string ");
}

TEST(OnnxRuntime, AcceptsNumericColumnsAsOneMatrixOfSufficientPrecision) {
  EXPECT_EQ(compare(synthetic_table("agx", "a,g,x"), {.unseen = 2}), "features:float32 ");
  EXPECT_EQ(compare(synthetic_table("at", "a,t"), {}), "features:float64 ");
  EXPECT_EQ(compare(synthetic_table("t", "t"), {}), "features:float64 ");
}

TEST(OnnxRuntime, AcceptsOnlyCategoricalColumnsEvenIfAllCategoriesAreRare) {
  compare(synthetic_table("wp", "w,p"), {.unseen = 2});
  compare(synthetic_table("wp", "w,p"), {.options = {.min_category_rows = 100}});
}

TEST(OnnxRuntime, StandardizesAfterTheEncoder) {
  compare(synthetic_table("gtwd", "g,t,w,d"),
          {.options = {.standardizes = false}, .standardizes = true});
}

TEST(OnnxRuntime, RestoresTheScaleOfMultipleTargets) {
  for (const std::uint32_t members : {1U, 3U}) {
    Trial trial{.members = members, .standardizes = true};
    trial.schema_options.label = "a,b";
    compare(synthetic_table("aag", "a,b,predictions"), trial);
  }
}

TEST(OnnxRuntime, AvoidsCollisionsBetweenColumnAndGraphNames) {
  Trial trial{.standardizes = true};
  trial.schema_options.label = "y";
  EXPECT_EQ(compare(synthetic_table("wpaaa", "label,label_,mean,numbers,probabilities"), trial),
            "label__:string label_:string mean:float32 numbers:float32 probabilities_:float32 ");
}

TEST(OnnxRuntime, ExpandsCompactRowsForEachMember) {
  Trial trial{.options = {.bins = 4, .is_compact = true}, .members = 3, .unseen = 2};
  compare(synthetic_table("gwdpox", "g,w,d,p,o,x"), trial);
  trial.standardizes = true;
  trial.schema_options.label = "a,b";
  compare(synthetic_table("aagw", "a,b,g,w"), trial);
}

TEST(OnnxRuntime, LooksUpCodesDaysAndManyCategories) {
  std::ostringstream text;
  text << "code,day,shop,y\n";
  for (int n = 0; n < 200; ++n) {
    text << 1000 + n % 23 * 100 << ',' << 1960 + n % 19 << "-03-04 " << 10 + n % 7 << ":00:00,s"
         << n % 41 << ",kind" << n % 3 << '\n';
  }
  text << "1100.5,1975-01-01 10:00:00,new,kind0\n,,,kind1\n";
  Trial trial{.options = {.is_compact = true}, .members = 3, .unseen = 2};
  compare(table::table_of(text.str()), trial);
  trial.schema_options.ignored = {"code", "day"};
  compare(table::table_of(text.str()), trial);
}

TEST(OnnxRuntime, NeedsFewNodesForManyColumns) {
  std::string names = "p0";
  for (int n = 1; n < 784; ++n) {
    names += ",p" + std::to_string(n);
  }
  EXPECT_EQ(compare(synthetic_table(std::string(784, 'a'), names), {}), "features:float32 ");
}

TEST(OnnxRuntime, MatchesNativePredictionsOnEachTestTable) {
  int tables = 0;
  for (const auto& entry : std::filesystem::directory_iterator(source_path("tests/data/tables"))) {
    const std::string path = entry.path();
    // Skip the directory's documentation, its generator script and the Excel workbook.
    if (!path.ends_with(".md") && !path.ends_with(".sh") && !path.ends_with(".xlsx")) {
      SCOPED_TRACE(path);
      table::ReadOptions options;
      options.format.encoding = path.ends_with("excel_german.csv") ? "cp1252" : "";
      EXPECT_NO_THROW(compare(table::read_table({&path, 1}, options),
                              {.options = {.bins = 4, .min_category_rows = 1}, .members = 2}));
      ++tables;
    }
  }
  EXPECT_GT(tables, 0);
}

}  // namespace
}  // namespace gradmill::exchange
