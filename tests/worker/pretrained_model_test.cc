// Needs the files and the worker that run.sh provides.
#include <gmock/gmock.h>

#include "base/mapped_file.h"
#include "base/program/scoped_variable.h"
#include "model/exchange/model_format.h"
#include "model/formats/small_model.h"
#include "model/model.h"
#include "model/pretrained/backbone_runner.h"
#include "model/pretrained/runtime.h"
#include "table/read/read_table.h"

namespace gradmill::model {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::ThrowsMessage;

formats::ModelFile tiny(const std::string& name) {
  return exchange::read_model_file(name + ".safetensors");
}

std::shared_ptr<const Model> served(const formats::ModelFile& file) {
  return load_served_model(formats::encode_model_file(file));
}

Predictions predict_all(const Model& model, const std::vector<std::string_view>& items) {
  ItemBatch batch;
  for (const std::string_view item : items) {
    batch.add({.bytes = item});
  }
  return model.predict(batch.view(), {.threads = 2});
}

/// Returns the label or the error of each item.
std::vector<std::string> classify(const Model& model, const std::vector<std::string_view>& items) {
  const Predictions predictions = predict_all(model, items);
  const PredictionsView view = predictions.view(model.layout());
  std::vector<std::string> results(view.rows());
  for (std::size_t n = 0; n < view.rows(); ++n) {
    results[n] = view.at(n) ? model.signature().labels.at(view.at(n)->index)
                            : row_error_text(*view.error_at(n));
  }
  return results;
}

/// Returns a regression head for columns 1 (a number), 2 and 3 (texts) that adds the number, 10
/// times the first feature of one text, and 100 times that of the other.
formats::ModelFile linear_head() {
  std::array<float, 18> weights = {1, 10};
  weights[9] = 100;
  formats::ModelFile head =
      formats::mlp_model({.topology = {{17, 1}}, .objective = ml::Objective::kSquaredError},
                         ml::bytes_from<float>(weights));
  const table::Encoder encoder(table::Encoder::plain(3, 1).header(),
                               table::Encoder::plain(1, 1).columns());
  head.metadata = {{"encoder", encoder.text()}};
  formats::attach_backbone(head, tiny("text"), {"2", "3"});
  return head;
}

TEST(PretrainedModel, ClassifiesImagesAroundBadOnes) {
  EXPECT_THAT(classify(*served(tiny("image")),
                       {*map_file("images/blue/0.png"),
                        "",
                        *map_file("bad/huge.png"),
                        *map_file("images/red/0.png"),
                        *map_file("images/green/0.png")}),
              ElementsAre("blue",
                          row_error_text(RowError::kUnreadable),
                          row_error_text(RowError::kTooLarge),
                          "red",
                          "green"));
}

TEST(PretrainedModel, ConfinesWorkerFaultsToTheirItems) {
  const program::ScopedVariable limit("GRADMILL_ITEM_TIMEOUT", "1.5");
  const auto is_label = testing::AnyOf("NEGATIVE", "POSITIVE");
  EXPECT_THAT(classify(*served(tiny("text")),
                       {"good",
                        "crash",
                        "arm",
                        "crash if armed",
                        "hang for ever and ever",
                        "short",
                        "nan",
                        "killed",
                        "bad"}),
              ElementsAre("POSITIVE",
                          row_error_text(RowError::kCrashed),
                          is_label,
                          is_label,
                          row_error_text(RowError::kTimedOut),
                          row_error_text(RowError::kCrashed),
                          row_error_text(RowError::kOverflow),
                          row_error_text(RowError::kOutOfMemory),
                          "NEGATIVE"));
}

TEST(PretrainedModel, BatchesTextsWithoutChangingTheirResults) {
  const auto model = served(tiny("text-backbone"));
  const std::string truncated(40 * 100, 'a');
  const std::array<std::string_view, 7> samples = {
      "good film", "we hate it", "\xff", "bad film", "", "we love you", truncated};
  std::vector<std::string_view> texts;
  std::string expected;
  for (std::size_t n = 0; n < 200; ++n) {
    texts.push_back(samples.at(n % samples.size()));
    expected += predict_all(*model, {texts.back()}).values;
  }
  EXPECT_EQ(predict_all(*model, texts).values, expected);
  EXPECT_THAT(classify(*served(tiny("text")), {"bad if alone", "good", "we love you"}),
              ElementsAre("NEGATIVE", "POSITIVE", "POSITIVE"));
}

TEST(PretrainedModel, TasksHaveMoreTextsIfTheyAreShort) {
  EXPECT_EQ(item_task_rows(InputKind::kText, 1000, 50'000), 256U);
  EXPECT_EQ(item_task_rows(InputKind::kText, 1000, 5'000'000), 32U);
  EXPECT_EQ(item_task_rows(InputKind::kImage, 1000, 0), 8U);
}

TEST(PretrainedModel, FeedsItsHeadTheFeaturesAndThenEachEmbedding) {
  const auto model = served(linear_head());
  const auto embedder = model->embedder(ImageFit::kAsModel);
  const Predictions embedded = predict_all(*embedder, {"good film", "we hate it", ""});
  const auto first = [&](std::size_t n) {
    return embedded.view(embedder->layout()).at(n)->values[0];
  };
  ASSERT_NE(first(0), first(1));

  table::Table table = table::parse_table("5,good film,we hate it\n7,we hate it,\n",
                                          "table",
                                          model->signature().encoder.header().read_options());
  model->signature().prepare_table(table, "table");
  const Predictions predicted = model->predict(TableRows{&table, rows_from(0, 2)}, {});
  const PredictionsView view = predicted.view(model->layout());
  EXPECT_NEAR(view.at(0)->values[0], 5 + 10 * first(0) + 100 * first(1), 1e-4);
  EXPECT_NEAR(view.at(1)->values[0], 7 + 10 * first(1) + 100 * first(2), 1e-4);

  const table::CellRows cells = {{table::Cell::of_number(5), table::Cell::of_number(7)}, {}};
  const std::vector<std::string> texts = {"good film", "we hate it", "we hate it", ""};
  EXPECT_EQ(model->predict(RecordRows{&cells, 2, {}, texts}, {}).values, predicted.values);
  EXPECT_THAT(classify(*model, {"not a row"}), ElementsAre(row_error_text(RowError::kUnreadable)));
}

TEST(PretrainedModel, SharesWorkersOnlyBetweenEqualNetworks) {
  const auto runner = BackboneRunner::shared(tiny("text"));
  EXPECT_EQ(BackboneRunner::shared(linear_head()), runner);
  formats::ModelFile forged = tiny("text");
  forged.backbone->tensors["backbone.graph"] = "not a graph";
  EXPECT_THAT(
      [&] { classify(*served(forged), {"good"}); },
      ThrowsMessage<Error>(testing::AllOf(HasSubstr("cannot load the pretrained network"),
                                          testing::Not(HasSubstr("network: cannot load")))));
}

TEST(PretrainedFile, RoundTripsOnlyAsSafetensors) {
  EXPECT_TRUE(exchange::is_gradmill_model("text.safetensors"));
  for (const formats::ModelFile& file :
       {tiny("image-backbone"), tiny("text-backbone"), linear_head()}) {
    exchange::write_model_file("copy.safetensors", file);
    EXPECT_TRUE(exchange::is_gradmill_model("copy.safetensors"));
    const formats::ModelFile copy = formats::decode_model(*map_file("copy.safetensors"), "copy");
    EXPECT_EQ(copy.metadata, file.metadata);
    EXPECT_EQ(formats::parameters_of(copy), formats::parameters_of(file));
    EXPECT_EQ(copy.backbone->tensors, file.backbone->tensors);
    EXPECT_THAT([&] { exchange::write_model_file("copy.onnx", file); },
                ThrowsMessage<Error>(HasSubstr("only as .safetensors")));
  }
}

TEST(PretrainedFile, IsNotExportedWithAHostileGraph) {
  formats::ModelFile file = tiny("image");
  std::string bomb(file.backbone->tensors.at("backbone.graph"));
  for (int n = 0; n < 1'000'000; ++n) {
    bomb.append("\x3a\x02\x0a\x00", 4);  // Adds an empty node to the graph.
  }
  for (const std::string& graph : {std::string("not a graph"), bomb}) {
    file.backbone->tensors["backbone.graph"] = graph;
    EXPECT_THAT([&] { exchange::write_model_file("copy.onnx", file); },
                ThrowsMessage<Error>(HasSubstr("not a valid ONNX graph")));
  }
}

TEST(PretrainedFile, IsRejectedIfItIsTruncatedOrInconsistent) {
  const SharedBytes whole = map_file("text.safetensors");
  EXPECT_THAT([&] { return formats::decode_model(whole->substr(0, whole->size() - 1), "m"); },
              ThrowsMessage<Error>(HasSubstr("truncated")));
  for (const char* const columns : {"[]", "[2]", R"(["2"])", R"(["1","2","3"])"}) {
    formats::ModelFile file = linear_head();
    file.metadata["text_columns"] = columns;
    EXPECT_THROW(served(file), Error) << columns;
  }
  formats::ModelFile head = linear_head();
  EXPECT_THROW(formats::attach_backbone(head, tiny("image"), {}), Error);
}

TEST(PretrainedFile, KeepsTheOriginalWeightsUntilAHeadIsAttached) {
  formats::ModelFile original = tiny("text");
  original.backbone->weights = "original";
  const formats::ModelFile copy = formats::decode_model(formats::encode_model_file(original), "m");
  EXPECT_EQ(copy.backbone->weights, "original");
  formats::ModelFile head = linear_head();
  formats::attach_backbone(head, copy, {"2", "3"});
  EXPECT_EQ(*formats::encode_model_file(head), *formats::encode_model_file(linear_head()));
  EXPECT_EQ(BackboneRunner::shared(head), BackboneRunner::shared(copy));
}

TEST(PretrainedImport, ReturnsTheFileOrTheCause) {
  const program::ScopedVariable python("GRADMILL_PYTHON", "python");
  EXPECT_THAT(formats::labels_of(exchange::read_model_file(
                  import_pretrained("text-source", "new.safetensors", {}))),
              ElementsAre("NEGATIVE", "POSITIVE"));
  const auto import_absent = [] { import_pretrained("absent.onnx", "new.safetensors", {}); };
  EXPECT_THAT(import_absent, ThrowsMessage<Error>(HasSubstr("absent.onnx")));
  const program::ScopedVariable absent("GRADMILL_PYTHON", "/absent");
  EXPECT_THAT(import_absent, ThrowsMessage<Error>(HasSubstr("scripts/install")));
}

}  // namespace
}  // namespace gradmill::model
