#include "model/formats/model_file.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/blob_buffer.h"
#include "base/error.h"
#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "base/spill_file.h"
#include "model/formats/stored_model.h"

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
// The checksum has a fixed position, so that it is verified before anything is parsed.
constexpr std::string_view kChecksumPrefix = R"({"__metadata__":{"checksum":")";
constexpr std::size_t kChecksumDigits = 8;
constexpr const char* kMeanKey = "standardization_mean";
constexpr const char* kDeviationKey = "standardization_deviation";
// Indexed by ml::TensorType.
constexpr std::array<std::string_view, 5> kDtypes = {"F32", "F64", "I32", "U8", "I64"};

/// Returns the CRC-32 of the concatenated `parts` in hexadecimal. Unlike SHA-256, it is fast on
/// every CPU, and unlike xxHash, the Python importer has it in its standard library.
std::string checksum_of(std::span<const std::string_view> parts) {
  uLong crc = 0;
  for (const std::string_view part : parts) {
    if (!part.empty()) {  // A null pointer would reset the CRC.
      crc = ::crc32_z(crc, reinterpret_cast<const Bytef*>(part.data()), part.size());
    }
  }
  return fmt::format("{:08x}", crc);
}

/// Returns whether `content`, a file without its length field, has a checksum. Throws if the
/// checksum is wrong.
bool verify_checksum(std::string_view content) {
  if (!content.starts_with(kChecksumPrefix)) {
    return false;
  }
  const std::string_view digits = content.substr(kChecksumPrefix.size(), kChecksumDigits);
  if (digits != checksum_of(std::array{content.substr(kChecksumPrefix.size() + digits.size())})) {
    throw damaged_model("its content does not match its checksum");
  }
  return true;
}

/// Returns `object[key]` if it is an array of unsigned integers.
std::optional<std::vector<std::uint64_t>> read_integers(const json& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end() || !found->is_array() ||
      !std::all_of(found->begin(), found->end(), std::mem_fn(&json::is_number_unsigned))) {
    return std::nullopt;
  }
  return found->get<std::vector<std::uint64_t>>();
}

/// Returns the view of the data section `data` that the header entry `value` describes.
ml::Tensor read_tensor(const std::string& key, const json& value, std::string_view data) {
  check_tensor_name(key);
  const auto dtype = value.find("dtype");
  if (dtype == value.end() || !dtype->is_string() || value.size() != 3) {
    throw invalid_input(key + " needs dtype, shape and data_offsets, and nothing else");
  }
  const auto type = std::ranges::find(kDtypes, dtype->get<std::string>());
  if (type == kDtypes.end()) {
    throw invalid_input(key + " has dtype " + in_quotes(dtype->get<std::string>()) +
                        "; store weights as F32 or F64");
  }
  const auto shape = read_integers(value, "shape");
  const auto offsets = read_integers(value, "data_offsets");
  if (!shape || !offsets || offsets->size() != 2) {
    throw invalid_input(key +
                        (shape ? " needs data_offsets [begin, end]" : " has an invalid shape"));
  }
  ml::Tensor tensor = {key, static_cast<ml::TensorType>(type - kDtypes.begin()), *shape};
  std::uint64_t bytes = ml::element_bytes(tensor.type);
  const bool overflows = std::ranges::any_of(
      *shape, [&](std::uint64_t extent) { return __builtin_mul_overflow(bytes, extent, &bytes); });
  if (overflows || offsets->back() < offsets->front() ||
      offsets->back() - offsets->front() != bytes) {
    throw invalid_input("data_offsets of " + key + " do not match its shape");
  }
  if (offsets->back() > data.size()) {
    throw invalid_input("it is truncated before the end of " + key);
  }
  tensor.data = data.substr(offsets->front(), bytes);
  return tensor;
}

/// Removes `key` from the metadata and parses its value as a JSON array of numbers. Returns an
/// empty vector if the key is absent.
std::vector<double> take_numbers(StoredModel& stored, const char* key) {
  if (!stored.metadata.contains(key)) {
    return {};
  }
  const auto malformed = [&] {
    return invalid_input("its metadata " + in_quotes(key) + " is not a list of finite numbers");
  };
  const std::string text = stored.take(key);
  std::vector<double> numbers;
  const auto collect = [&](int depth, json::parse_event_t event, const json& item) {
    if (depth > 0) {
      if (event != json::parse_event_t::value || !item.is_number() ||
          numbers.size() == std::size_t{2} * ml::kUnitsMax) {
        throw malformed();
      }
      numbers.push_back(item.get<double>());
    }
    return true;
  };
  if (text.contains('\0') || !parse_json(text, OnMalformed::kDiscard, collect).is_array() ||
      numbers.empty()) {
    throw malformed();
  }
  return numbers;
}

/// Checks that `tensors` cover the data section without gaps or overlaps. Returns the names of the
/// non-empty tensors in the order of their data.
std::vector<std::string> check_layout(std::span<const ml::Tensor> tensors, std::string_view data) {
  std::multimap<std::size_t, const ml::Tensor*> by_offset;
  for (const ml::Tensor& tensor : tensors) {
    if (!tensor.data.empty()) {
      by_offset.emplace(tensor.data.data() - data.data(), &tensor);
    }
  }
  std::vector<std::string> names;
  std::size_t next = 0;
  for (const auto& [offset, tensor] : by_offset) {
    if (offset != next) {
      throw invalid_input("there is a gap or an overlap before the data of " + tensor->name);
    }
    next += tensor->data.size();
    names.push_back(tensor->name);
  }
  if (next != data.size()) {
    throw invalid_input("its data section has " + std::to_string(data.size()) +
                        " bytes; its header declares " + std::to_string(next));
  }
  return names;
}

/// Decodes a file without taking ownership of its backbone's tensors.
ModelFile parse_model(std::string_view bytes,
                      const std::string& name,
                      const ImportOptions& options) try {
  std::uint64_t length = 0;
  if (bytes.size() < kLengthBytes) {
    throw invalid_input("it has only " + std::to_string(bytes.size()) + " bytes");
  }
  std::memcpy(&length, bytes.data(), sizeof length);
  if (length > bytes.size() - kLengthBytes || length > kHeaderBytesMax) {
    throw invalid_input("the declared header length is " + std::to_string(length) + " of its " +
                        std::to_string(bytes.size()) +
                        " bytes: the file is truncated, has an oversized header, or is not in "
                        "safetensors format");
  }
  const bool is_verified = verify_checksum(bytes.substr(kLengthBytes));
  const json header = parse_strict_json(bytes.substr(kLengthBytes, length), "its header");
  const std::string_view data = bytes.substr(kLengthBytes + length);
  StoredModel stored;
  for (const auto& [key, value] : header.items()) {
    if (key == kMetadataKey) {
      stored.metadata = to_string_map(value, "its metadata");
    } else {
      stored.tensors.push_back(read_tensor(key, value, data));
    }
  }
  if (const auto format = stored.metadata.find("format");
      !is_verified && format != stored.metadata.end() && has_checksum(format->second)) {
    throw damaged_model("its header does not start with its checksum");
  }
  stored.standardization = {take_numbers(stored, kMeanKey), take_numbers(stored, kDeviationKey)};
  const std::vector<std::string> order = check_layout(stored.tensors, data);
  ModelFile model = load_stored_model(std::move(stored), options);
  std::vector<ml::Tensor> expected = stored_tensors(model);
  std::erase_if(expected, [](const ml::Tensor& tensor) { return tensor.data.empty(); });
  if (!std::ranges::equal(expected, order, {}, &ml::Tensor::name)) {
    throw invalid_input(
        "the order of the tensors in its data section is not supported; store them by layer, "
        "with each weight before its bias");
  }
  return model;
} catch (const Error& error) {
  throw not_a_model(name, error);
}

/// Returns whether `bytes` start like a model file with a backbone, without parsing the header.
bool mentions_backbone(std::string_view bytes) {
  if (bytes.size() <= kLengthBytes || bytes[kLengthBytes] != '{') {
    return false;
  }
  std::uint64_t length = 0;
  std::memcpy(&length, bytes.data(), sizeof length);
  return length <= kHeaderBytesMax &&
         bytes.substr(kLengthBytes, length).find(R"("backbone.graph")") != std::string_view::npos;
}

}  // namespace

Error not_a_model(const std::string& name, const Error& why) {
  return why.diagnostic().code == kDamagedModel || why.diagnostic().code == kOutdatedModel
             ? with_context(name, why)
             : invalid_input(name + ": is not a model: " + plain_line(why.what()));
}

std::string encode_model_header(const ModelFile& model, std::size_t spare_bytes) {
  json header = json::object();
  std::uint64_t begin = 0;
  for (const ml::Tensor& tensor : stored_tensors(model)) {
    header[tensor.name] = {{"dtype", kDtypes.at(static_cast<std::size_t>(tensor.type))},
                           {"shape", tensor.shape},
                           {"data_offsets", json::array({begin, begin + tensor.bytes()})}};
    begin += tensor.bytes();
  }
  json metadata = stored_metadata(model);
  if (!model.problem.standardization.empty()) {
    metadata[kMeanKey] = json(model.problem.standardization.mean).dump();
    metadata[kDeviationKey] = json(model.problem.standardization.deviation).dump();
  }
  std::string text = std::string(kChecksumPrefix) + std::string(kChecksumDigits, '0') + "\",";
  try {  // Both objects continue one that is already open.
    text += metadata.dump().substr(1) + (header.empty() ? "" : ",") + header.dump().substr(1);
  } catch (const json::exception&) {
    throw invalid_input("the model's metadata is not valid UTF-8");
  }
  text.resize((text.size() + kAlignment - 1) / kAlignment * kAlignment, ' ');
  if (text.size() + spare_bytes > kHeaderBytesMax) {
    throw invalid_input("the model's metadata exceeds the limit of 16 MiB");
  }
  std::vector<std::string_view> covered = data_section(model);
  covered.insert(covered.begin(),
                 std::string_view(text).substr(kChecksumPrefix.size() + kChecksumDigits));
  text.replace(kChecksumPrefix.size(), kChecksumDigits, checksum_of(covered));
  const std::uint64_t length = text.size();
  std::array<char, kLengthBytes> prefix{};
  std::memcpy(prefix.data(), &length, sizeof length);
  return std::string(prefix.data(), prefix.size()) + text;
}

std::vector<std::string_view> data_section(const ModelFile& model) {
  std::vector<std::string_view> parts;
  for (const ml::Tensor& tensor : stored_tensors(model)) {
    parts.push_back(tensor.data);
  }
  return parts;
}

Digest parameters_digest(const ModelFile& model) {
  Sha256 hash;
  for (const std::string_view part :
       data_section({.members = model.members, .crosses = model.crosses})) {
    hash.add(part);
  }
  return hash.finish();
}

std::uint64_t parameters_size(const ModelFile& model) {
  std::uint64_t bytes = 0;
  for (const ml::Tensor& tensor :
       stored_tensors({.members = model.members, .crosses = model.crosses})) {
    bytes += tensor.bytes();
  }
  return bytes;
}

SharedBytes encode_model_file(const ModelFile& model) {
  BlobBuffer file = model.backbone ? BlobBuffer(temporary_directory()) : BlobBuffer();
  const std::string header = encode_model_header(model);
  file.reserve(header.size() + parameters_size(model));
  file.append(header);
  for (const std::string_view part : data_section(model)) {
    file.append(part);
  }
  return file.finish();
}

std::vector<std::string> numbered_labels(std::uint32_t classes) {
  std::vector<std::string> labels;
  labels.reserve(classes);
  for (std::uint32_t label = 0; label < classes; ++label) {
    labels.push_back(std::to_string(label));
  }
  return labels;
}

std::vector<std::string> labels_of(const ModelFile& model) {
  if (!ml::has_classes(model.problem.objective)) {
    return {};
  }
  const std::uint32_t classes =
      model.members.empty() ? model.backbone->classes : model.problem.outputs;
  std::vector<std::string> labels;
  if (const std::string list = model.metadata_value("labels"); !list.empty()) {
    try {
      parse_metadata_list(list, "the model file's list of labels").get_to(labels);
    } catch (const json::exception&) {
      throw invalid_input("the model file's class labels are not a list of strings");
    }
  }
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

ml::Decision decision_of(const ModelFile& model) {
  const std::string positive = model.metadata_value("positive_class");
  require_input(positive.empty() || positive == "0" || positive == "1",
                "the model file's positive class is not 0 or 1");
  ml::Decision decision = {.positive_class = positive == "0" ? 0U : 1U};
  if (const std::string text = model.metadata_value("class_factors"); !text.empty()) {
    const json factors = parse_metadata_list(text, "the model file's list of class factors");
    const auto is_valid = [](const json& factor) {
      return factor.is_number() && factor >= 1e-30 && factor <= 1e30;
    };
    require_input(factors.is_array() && factors.size() == model.problem.class_count() &&
                      std::all_of(factors.begin(), factors.end(), is_valid),
                  "the model file's class factors are not one positive number per class");
    factors.get_to(decision.factors);
  }
  return decision;
}

void store_decision(const ml::Decision& decision, ModelFile& model) {
  if (model.problem.class_count() == 2) {
    model.metadata["positive_class"] = std::to_string(decision.positive_class);
  }
  if (decision.is_tuned()) {
    model.metadata["class_factors"] = json(decision.factors).dump();
  }
}

ModelFile decode_model(std::string_view bytes, const std::string& name) {
  ModelFile model = parse_model(bytes, name, {});
  if (model.backbone) {
    return decode_model(share_bytes(std::string(bytes)), name);
  }
  return model;
}

ModelFile decode_model(const SharedBytes& bytes,
                       const std::string& name,
                       const ImportOptions& options) {
  ModelFile model = parse_model(*bytes, name, options);
  if (model.backbone) {
    model.backbone->file = bytes;
  }
  return model;
}

std::vector<std::string_view> split_at_backbone(std::string_view bytes) try {
  if (!mentions_backbone(bytes)) {
    return {};
  }
  std::vector<std::string_view> parts =
      data_section({.backbone = parse_model(bytes, "", {}).backbone});
  if (parts.empty() || std::ranges::any_of(parts, mentions_backbone)) {
    return {};
  }
  parts.insert(parts.begin(), std::string_view(bytes.data(), parts.front().data()));
  return parts;
} catch (const Error&) {
  return {};
}

}  // namespace gradmill::formats
