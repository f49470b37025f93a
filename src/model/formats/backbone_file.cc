#include "model/formats/backbone_file.h"

#include <nlohmann/json.hpp>

#include "base/blob_buffer.h"
#include "base/formats/strict_json.h"
#include "base/plain_text.h"
#include "base/spill_file.h"
#include "model/formats/model_tensors.h"

namespace gradmill::formats {
namespace {

constexpr const char* kGraphTensor = "backbone.graph";
constexpr const char* kTokenizerTensor = "backbone.tokenizer";

/// Reads a head's text columns and checks its input width.
void describe_head(ModelFile& model, const std::string& name) {
  Backbone& backbone = *model.backbone;
  const bool is_text = backbone.info.input == InputKind::kText;
  if (const std::string list = model.metadata_value("text_columns"); !list.empty()) {
    parse_strict_json("{\"all\":" + list + '}', name + ": its list of text columns")
        .at("all")
        .get_to(backbone.text_columns);
  }
  const std::size_t embedded =
      (is_text ? backbone.text_columns.size() : 1) * backbone.info.embedding;
  const std::size_t features = model.row_width();
  if (embedded == 0 || is_text != model.metadata.contains("encoder") ||
      (is_text ? features < embedded : features != embedded || !backbone.text_columns.empty())) {
    throw not_a_model(name, "its head does not match its backbone");
  }
  if (features != backbone.info.embedding) {
    backbone.info.input = InputKind::kTextTable;
  }
}

}  // namespace

std::map<std::string, std::string_view> take_backbone_tensors(nlohmann::json& header,
                                                              std::string_view& data,
                                                              const std::string& name) {
  using nlohmann::json;
  std::map<std::string, std::string_view> tensors;
  for (const std::string key : {kTokenizerTensor, kGraphTensor}) {
    const auto entry = header.find(key);
    if (entry == header.end()) {
      continue;
    }
    const json shape = entry->contains("shape") ? entry->at("shape") : json();
    const std::size_t size = shape.is_array() && !shape.empty() && shape[0].is_number_unsigned()
                                 ? shape[0].get<std::size_t>()
                                 : 0;
    if (size == 0 || size > data.size() ||
        *entry != json{{"dtype", "U8"},
                       {"shape", json::array({size})},
                       {"data_offsets", json::array({data.size() - size, data.size()})}}) {
      throw not_a_model(
          name, "it is truncated, or " + key + " is not a U8 vector at the end of its data");
    }
    tensors[key] = data.substr(data.size() - size);
    data.remove_suffix(size);
    header.erase(entry);
  }
  return tensors;
}

void describe_backbone(ModelFile& model, const std::string& name) try {
  constexpr std::size_t kSourceBytesMax = 1000;
  Backbone& backbone = *model.backbone;
  const nlohmann::json fields =
      parse_strict_json(model.metadata_value("backbone"), name + ": is not a model: its backbone");
  const auto count = [&](const char* key) {
    const nlohmann::json& value = fields.at(key);
    if (!value.is_number_unsigned() || value.get<std::uint64_t>() > ml::kUnitsMax) {
      throw not_a_model(name, std::string("its backbone has an invalid number of ") + key);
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
    throw not_a_model(name, "its backbone lacks a graph, a tokenizer or an output");
  }
  if (!model.topology.units.empty()) {
    describe_head(model, name);
  } else if (model.metadata.contains("encoder") || model.metadata.contains("objective")) {
    throw not_a_model(name, "the tensors of its head are missing");
  }
} catch (const nlohmann::json::exception&) {
  throw not_a_model(name, "the metadata of its backbone is malformed");
}

void attach_backbone(ModelFile& head,
                     const ModelFile& pretrained,
                     const std::vector<std::string>& text_columns) {
  if (!pretrained.backbone || pretrained.backbone->info.embedding == 0) {
    throw invalid_input("the backbone must be a pretrained model with embeddings");
  }
  head.backbone = pretrained.backbone;
  head.metadata["format"] = kPretrainedFormat;
  head.metadata["backbone"] = pretrained.metadata_value("backbone");
  head.metadata["text_columns"] =
      nlohmann::json(text_columns).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  describe_backbone(head, "the trained model");
}

std::vector<std::string_view> data_section(const ModelFile& model) {
  std::vector<std::string_view> parts = {model.parameters};
  if (model.backbone) {
    for (const auto& [key, bytes] : model.backbone->tensors) {
      parts.push_back(bytes);
    }
  }
  return parts;
}

SharedBytes encode_model_file(const ModelFile& model) {
  BlobBuffer file = model.backbone ? BlobBuffer(temporary_directory()) : BlobBuffer();
  file.append(encode_model_header(model));
  for (const std::string_view part : data_section(model)) {
    file.append(part);
  }
  return file.finish();
}

}  // namespace gradmill::formats
