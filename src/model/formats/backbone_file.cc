#include "model/formats/backbone_file.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/formats/strict_json.h"
#include "base/plain_text.h"
#include "model/formats/stored_model.h"

namespace gradmill::formats {
namespace {

constexpr const char* kGraphTensor = "backbone.graph";
constexpr const char* kTokenizerTensor = "backbone.tokenizer";

/// Reads a head's text columns and checks its input width.
void describe_head(ModelFile& model) {
  Backbone& backbone = *model.backbone;
  const bool is_text = backbone.info.input == InputKind::kText;
  if (const std::string list = model.metadata_value("text_columns"); !list.empty()) {
    parse_metadata_list(list, "its list of text columns").get_to(backbone.text_columns);
  }
  const std::size_t embedded =
      (is_text ? backbone.text_columns.size() : 1) * backbone.info.embedding;
  const std::size_t features = model.problem.row_width;
  if (embedded == 0 || is_text != model.metadata.contains("encoder") ||
      (is_text ? features < embedded : features != embedded || !backbone.text_columns.empty())) {
    throw invalid_input("its head does not match its backbone");
  }
  if (features != backbone.info.embedding) {
    backbone.info.input = InputKind::kTextTable;
  }
}

}  // namespace

std::optional<Backbone> take_backbone(std::vector<ml::Tensor>& tensors) {
  Backbone backbone;
  for (const std::string key : {kGraphTensor, kTokenizerTensor, kBackboneWeightsTensor}) {
    const auto found = std::ranges::find(tensors, key, &ml::Tensor::name);
    if (found == tensors.end()) {
      continue;
    }
    if (found->type != ml::TensorType::kByte || found->shape.size() != 1 || found->data.empty()) {
      throw invalid_input(key + " is not a U8 vector");
    }
    (key == kBackboneWeightsTensor ? backbone.weights : backbone.tensors[key]) = found->data;
    tensors.erase(found);
  }
  return backbone.tensors.empty() && backbone.weights.empty() ? std::nullopt
                                                              : std::optional(std::move(backbone));
}

void describe_backbone(ModelFile& model) try {
  constexpr std::size_t kSourceBytesMax = 1000;
  Backbone& backbone = *model.backbone;
  const nlohmann::json fields = parse_strict_json(model.metadata_value("backbone"), "its backbone");
  const auto count = [&](const char* key) {
    const nlohmann::json& value = fields.at(key);
    if (!value.is_number_unsigned() || value.get<std::uint64_t>() > ml::kUnitsMax) {
      throw invalid_input(std::string("its backbone has an invalid number of ") + key);
    }
    return value.get<std::uint32_t>();
  };
  const auto text = [&](const char* key) {
    return plain_line(fields.value(key, "").substr(0, kSourceBytesMax));
  };
  const bool is_text = backbone.tensors.contains(kTokenizerTensor);
  backbone.info = {is_text ? InputKind::kText : InputKind::kImage,
                   text("source"),
                   text("revision"),
                   count("features")};
  backbone.classes = count("classes");
  backbone.text_columns.clear();
  if (!backbone.tensors.contains(kGraphTensor) || text("input") != (is_text ? "text" : "image") ||
      backbone.classes + backbone.info.embedding == 0) {
    throw invalid_input("its backbone lacks a graph, a tokenizer or an output");
  }
  if (!model.members.empty()) {
    describe_head(model);
  } else if (model.metadata.contains("encoder")) {
    throw invalid_input("the tensors of its head are missing");
  }
} catch (const nlohmann::json::exception&) {
  throw invalid_input("the metadata of its backbone is malformed");
}

void attach_backbone(ModelFile& head,
                     const ModelFile& pretrained,
                     const std::vector<std::string>& text_columns) {
  if (!pretrained.backbone || pretrained.backbone->info.embedding == 0) {
    throw invalid_input("the backbone must be a pretrained model with embeddings");
  }
  head.backbone = pretrained.backbone;
  head.backbone->weights = {};
  head.metadata["backbone"] = pretrained.metadata_value("backbone");
  head.metadata["text_columns"] =
      nlohmann::json(text_columns).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  try {
    describe_backbone(head);
  } catch (const Error& error) {
    throw not_a_model("the trained model", error);
  }
}

void detach_backbone(ModelFile& model) {
  model.backbone.reset();
  model.metadata.erase("backbone");
  model.metadata.erase("text_columns");
}

}  // namespace gradmill::formats
