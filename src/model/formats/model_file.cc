#include "model/formats/model_file.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/check.h"
#include "base/error.h"
#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "ml/activation_name.h"
#include "model/formats/backbone_file.h"
#include "model/formats/model_members.h"
#include "model/formats/model_tensors.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

static_assert(std::endian::native == std::endian::little, "requires a little-endian host");

constexpr std::size_t kLengthBytes = sizeof(std::uint64_t);
constexpr std::size_t kAlignment = 8;
// Standardization stores two numbers per feature, so the header of the widest model takes several
// megabytes. The safetensors format itself allows 100 MB.
constexpr std::size_t kHeaderBytesMax = std::size_t{16} << 20U;
constexpr const char* kMetadataKey = "__metadata__";
constexpr const char* kMeanKey = "standardization_mean";
constexpr const char* kDeviationKey = "standardization_deviation";

const char* dtype_of(ml::Precision precision) {
  return precision == ml::Precision::kFloat ? "F32" : "F64";
}

/// A tensor's entry in the header, with its byte range in the data section.
struct Tensor {
  TensorInfo info;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

/// Returns `object[key]` if it is an array of exactly `count` unsigned integers.
std::optional<std::vector<std::uint64_t>> read_integers(const json& object,
                                                        const char* key,
                                                        std::size_t count) {
  const auto found = object.find(key);
  if (found == object.end() || !found->is_array() || found->size() != count) {
    return std::nullopt;
  }
  std::vector<std::uint64_t> values;
  for (const json& item : *found) {
    if (!item.is_number_unsigned()) {
      return std::nullopt;
    }
    values.push_back(item.get<std::uint64_t>());
  }
  return values;
}

Tensor read_tensor(const std::string& key, const json& value, const std::string& name) {
  Tensor tensor{.info = parse_tensor_name(key, name)};
  const auto dtype = value.is_object() ? value.find("dtype") : value.end();
  if (dtype == value.end() || !dtype->is_string() || value.size() != 3) {
    throw not_a_model(name, key + " needs dtype, shape and data_offsets, and nothing else");
  }
  if (*dtype == "F64") {
    tensor.info.precision = ml::Precision::kDouble;
  } else if (*dtype != "F32") {
    throw not_a_model(name,
                      key + " has dtype " + in_quotes(dtype->get_ref<const std::string&>()) +
                          "; F32 and F64 are supported");
  }
  set_shape(
      tensor.info,
      read_integers(value, "shape", tensor.info.rank()).value_or(std::vector<std::uint64_t>{}),
      name);
  const auto offsets = read_integers(value, "data_offsets", 2);
  if (!offsets) {
    throw not_a_model(name, key + " needs data_offsets [begin, end]");
  }
  tensor.begin = offsets->front();
  tensor.end = offsets->back();
  return tensor;
}

/// Removes `key` from `metadata` and parses its value as a JSON array of `count` numbers. Returns
/// an empty vector if the key is absent.
std::vector<double> take_numbers(std::map<std::string, std::string>& metadata,
                                 const char* key,
                                 std::size_t count,
                                 const std::string& name) {
  const auto found = metadata.find(key);
  if (found == metadata.end()) {
    return {};
  }
  const auto wrong = [&] {
    return not_a_model(name,
                       "its metadata " + in_quotes(key) + " is not a list of " +
                           std::to_string(count) + " finite numbers");
  };
  const std::string text = std::move(found->second);
  metadata.erase(found);
  const auto commas = static_cast<std::size_t>(std::count(text.begin(), text.end(), ','));
  if (commas + 1 != count || text.find('\0') != std::string::npos) {
    throw wrong();
  }
  // The comma count above limits the number of values; the callback limits the nesting depth.
  const json list = parse_json(text,
                               OnMalformed::kDiscard,
                               [&](int depth, json::parse_event_t event, const json& /*parsed*/) {
                                 if (depth > 0 && event != json::parse_event_t::value) {
                                   throw wrong();
                                 }
                                 return true;
                               });
  if (!list.is_array() || list.size() != count) {
    throw wrong();
  }
  std::vector<double> numbers;
  numbers.reserve(count);
  for (const json& item : list) {
    if (!item.is_number()) {
      throw wrong();
    }
    numbers.push_back(item.get<double>());
  }
  return numbers;
}

ml::Standardization take_standardization(std::map<std::string, std::string>& metadata,
                                         std::size_t columns,
                                         const std::string& name) {
  ml::Standardization result;
  result.mean = take_numbers(metadata, kMeanKey, columns, name);
  result.deviation = take_numbers(metadata, kDeviationKey, columns, name);
  if (result.mean.size() != result.deviation.size()) {
    throw not_a_model(name,
                      "it has only one of standardization_mean and standardization_deviation");
  }
  check_deviation(result.deviation, name);
  return result;
}

/// Reads class labels from the metadata key `labels` (a JSON array) or, if that is absent, from
/// `class_labels` (comma-separated text).
std::vector<std::string> labels_from_metadata(const ModelFile& model) {
  if (const std::string list = model.metadata_value("labels"); !list.empty()) {
    try {
      return parse_strict_json("{\"all\":" + list + '}', "the model file's list of labels")
          .at("all");
    } catch (const json::exception&) {
      throw invalid_input("the model file's class labels are not a list of strings");
    }
  }
  std::vector<std::string> labels;
  const std::string text = model.metadata_value("class_labels");
  for (std::size_t begin = 0; !text.empty() && begin <= text.size();
       begin += labels.back().size() + 1) {
    labels.push_back(text.substr(begin, text.find(',', begin) - begin));
    if (labels.back().empty() || !is_plain_text(labels.back())) {
      throw invalid_input("the model file has the class label " + in_quotes(labels.back()) +
                          ", which is empty or not plain text");
    }
  }
  return labels;
}

/// Checks that `tensors` cover the data section in file order, without gaps or overlaps.
void check_layout(std::vector<Tensor> tensors, std::uint64_t data_bytes, const std::string& name) {
  for (const Tensor& tensor : tensors) {
    if (tensor.end < tensor.begin || tensor.end - tensor.begin != tensor.info.bytes()) {
      throw not_a_model(name, "data_offsets of " + tensor.info.name() + " do not match its shape");
    }
  }
  const bool ordered =
      std::is_sorted(tensors.begin(), tensors.end(), [](const Tensor& a, const Tensor& b) {
        return a.begin < b.begin;
      });
  std::sort(tensors.begin(), tensors.end(), [](const Tensor& a, const Tensor& b) {
    return a.begin < b.begin;
  });
  std::uint64_t next = 0;
  for (const Tensor& tensor : tensors) {
    if (tensor.begin != next) {
      throw not_a_model(name,
                        "there is a gap or an overlap before the data of " + tensor.info.name());
    }
    next = tensor.end;
  }
  if (next != data_bytes) {
    throw not_a_model(name,
                      "its data section has " + std::to_string(data_bytes) +
                          " bytes; its header declares " + std::to_string(next));
  }
  if (!ordered) {
    throw not_a_model(
        name,
        "the order of the tensors in its data section is not supported; store them by layer, "
        "with each weight before its bias");
  }
}

}  // namespace

std::string encode_model_header(const ModelFile& model) {
  GRADMILL_CHECK(model.members == 0 || ml::parameter_count(model.topology) != 0);
  json header = json::object();
  std::uint64_t begin = 0;
  for (const TensorInfo& tensor : tensors_of(model)) {
    header[tensor.name()] = {{"dtype", dtype_of(model.precision)},
                             {"shape", tensor.shape},
                             {"data_offsets", json::array({begin, begin + tensor.bytes()})}};
    begin += tensor.bytes();
  }
  if (model.backbone) {
    for (const auto& [key, bytes] : model.backbone->tensors) {
      header[key] = {{"dtype", "U8"},
                     {"shape", json::array({bytes.size()})},
                     {"data_offsets", json::array({begin, begin + bytes.size()})}};
      begin += bytes.size();
    }
  }
  std::map<std::string, std::string> metadata = metadata_with_members(model);
  if (!model.standardization.empty()) {
    metadata[kMeanKey] = json(model.standardization.mean).dump();
    metadata[kDeviationKey] = json(model.standardization.deviation).dump();
  }
  if (!metadata.empty()) {
    header[kMetadataKey] = metadata;
  }
  std::string text;
  try {
    text = header.dump();
  } catch (const json::exception&) {
    throw invalid_input("the model's metadata is not valid UTF-8");
  }
  text.resize((text.size() + kAlignment - 1) / kAlignment * kAlignment, ' ');
  if (text.size() > kHeaderBytesMax) {
    throw invalid_input("the model's metadata exceeds the limit of 16 MiB");
  }
  const std::uint64_t length = text.size();
  std::array<char, kLengthBytes> prefix{};
  std::memcpy(prefix.data(), &length, sizeof length);
  return std::string(prefix.data(), prefix.size()) + text;
}

std::optional<ml::Activation> activation_of(const ModelFile& model, const std::string& name) {
  const auto text = model.metadata.find("activation");
  if (text == model.metadata.end()) {
    return std::nullopt;
  }
  const auto& names = ml::kActivationNames;
  const auto found = std::find(names.begin(), names.end(), text->second);
  if (found == names.end()) {
    throw not_a_model(name, "its activation " + in_quotes(text->second) + " is not supported");
  }
  return static_cast<ml::Activation>(found - names.begin());
}

std::vector<std::string> numbered_labels(std::uint32_t classes) {
  std::vector<std::string> labels;
  for (std::uint32_t label = 0; label < classes; ++label) {
    labels.push_back(std::to_string(label));
  }
  return labels;
}

std::vector<std::string> labels_of(const ModelFile& model) {
  if (!ml::has_classes(objective_of(model.metadata, "the model file"))) {
    return {};
  }
  const std::uint32_t classes =
      model.topology.units.empty() ? model.backbone->classes : model.topology.classes();
  std::vector<std::string> labels = labels_from_metadata(model);
  if (labels.empty()) {
    return numbered_labels(classes);
  }
  if (labels.size() != classes) {
    throw invalid_input("the model file has " + std::to_string(labels.size()) +
                        " class labels, but its output layer has " + std::to_string(classes) +
                        " classes");
  }
  std::vector<std::string> sorted = labels;
  std::sort(sorted.begin(), sorted.end());
  if (const auto duplicate = std::adjacent_find(sorted.begin(), sorted.end());
      duplicate != sorted.end()) {
    throw invalid_input("the model file has the class label " + in_quotes(*duplicate) + " twice");
  }
  return labels;
}

bool convert_logistic_to_softmax(ModelFile& model, const std::string& name) {
  if (model.backbone || model.topology.outputs() != 1 || model.members != 1 ||
      !model.specs.empty() || !ml::has_classes(objective_of(model.metadata, name)) ||
      model.metadata_value("format").starts_with("gradmill")) {
    return false;
  }
  const ml::LayerView last = ml::layer_views(model.topology).back();
  const std::size_t element = ml::element_bytes(model.precision);
  model.parameters.insert(last.bias * element, element, '\0');
  model.parameters.insert(last.weight * element, last.in * element, '\0');
  model.topology.units.back() = 2;
  model.metadata.erase("topology");
  return true;
}

ml::Network network_of(ModelFile model) {
  if (!model.has_mlp()) {
    throw invalid_input("the model is a pretrained network, not an MLP");
  }
  const std::optional<ml::Activation> activation = activation_of(model, "the model");
  if (!activation) {
    throw invalid_input("the model's metadata does not specify an activation function");
  }
  return {.topology = std::move(model.topology),
          .objective = objective_of(model.metadata, "the model"),
          .activation = *activation,
          .precision = model.precision,
          .standardization = std::move(model.standardization),
          .parameters = std::move(model.parameters),
          .returns_all_probabilities = model.members > 1 || model.backbone ||
                                       model.metadata.contains("encoder") || !model.specs.empty(),
          .specs = std::move(model.specs)};
}

namespace {

void read_mlp(ModelFile& model,
              std::vector<Tensor> tensors,
              std::string_view data,
              const std::string& name) {
  read_members(model, sort_into_file_order(tensors), name);
  check_layout(tensors, data.size(), name);
  if (const auto wrong = find_non_finite(data, model.precision)) {
    throw not_a_model(name, "parameter " + std::to_string(*wrong) + " is not finite");
  }
  model.standardization =
      take_standardization(model.metadata, standardized_columns(model, name), name);
  model.parameters = data;
}

/// Decodes a file without taking ownership of its backbone's tensors.
ModelFile parse_model(std::string_view bytes, const std::string& name) {
  std::uint64_t length = 0;
  if (bytes.size() < kLengthBytes) {
    throw not_a_model(name, "it has only " + std::to_string(bytes.size()) + " bytes");
  }
  std::memcpy(&length, bytes.data(), sizeof length);
  if (length > bytes.size() - kLengthBytes || length > kHeaderBytesMax) {
    throw not_a_model(name,
                      "the declared header length is " + std::to_string(length) + " of its " +
                          std::to_string(bytes.size()) +
                          " bytes: the file is truncated, has an oversized header, or is not in "
                          "safetensors format");
  }
  json header =
      parse_strict_json(bytes.substr(kLengthBytes, length), name + ": is not a model: its header");
  std::string_view data = bytes.substr(kLengthBytes + length);

  ModelFile model;
  if (auto network = take_backbone_tensors(header, data, name); !network.empty()) {
    model.backbone.emplace().tensors = std::move(network);
  }
  std::vector<Tensor> tensors;
  for (const auto& [key, value] : header.items()) {
    if (key == kMetadataKey) {
      model.metadata = to_string_map(value, name + ": is not a model: its metadata");
      check_model_format(model.metadata, name);
    } else {
      tensors.push_back(read_tensor(key, value, name));
    }
  }
  if (model.backbone && tensors.empty() && data.empty()) {
    model.members = 0;
  } else {
    read_mlp(model, std::move(tensors), data, name);
  }
  if (model.backbone) {
    describe_backbone(model, name);
  }
  return model;
}

}  // namespace

ModelFile decode_model(std::string_view bytes, const std::string& name) {
  ModelFile model = parse_model(bytes, name);
  if (model.backbone) {
    return decode_model(share_bytes(std::string(bytes)), name);
  }
  return model;
}

ModelFile decode_model(const SharedBytes& bytes, const std::string& name) {
  ModelFile model = parse_model(*bytes, name);
  if (model.backbone) {
    model.backbone->file = bytes;
  }
  return model;
}

}  // namespace gradmill::formats
