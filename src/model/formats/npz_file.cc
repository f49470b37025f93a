#include "model/formats/npz_file.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/npy_array.h"
#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/formats/zip_archive.h"
#include "ml/parameter_bytes.h"
#include "model/formats/stored_model.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

constexpr std::string_view kNpyExtension = ".npy";
constexpr const char* kMean = "mean";
constexpr const char* kDeviation = "std";
constexpr const char* kMetadata = "metadata";
constexpr std::size_t kArraysMax = 16 * kFileMembersMax + 3;
constexpr std::size_t kCharacterBytes = 4;  // NumPy stores Unicode strings as UTF-32.
// Indexed by ml::TensorType.
constexpr std::array<const char*, 4> kNumpyDtypes = {"<f4", "<f8", "<i4", "|u1"};

ZipContent content(const std::string& array,
                   const std::string& dtype,
                   const std::vector<std::uint64_t>& shape,
                   std::string_view data) {
  return {array + std::string(kNpyExtension), npy_header(dtype, shape), data};
}

std::string_view bytes_of(const std::vector<double>& values) {
  return {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(double)};
}

/// Serialises `metadata` as ASCII-only JSON encoded in UTF-32LE.
std::string to_utf32_json(const std::map<std::string, std::string>& metadata) {
  std::string text;
  try {
    text = json(metadata).dump(-1, ' ', true);
  } catch (const json::exception&) {
    throw invalid_input("the model's metadata is not valid UTF-8");
  }
  std::string wide(text.size() * kCharacterBytes, '\0');
  for (std::size_t i = 0; i < text.size(); ++i) {
    wide[i * kCharacterBytes] = text[i];
  }
  return wide;
}

/// Returns a view of `array`, whose bytes move to `stored`.
ml::Tensor read_array(NpyArray array, const std::string& key, StoredModel& stored) {
  const auto dtype = std::ranges::find(kNumpyDtypes, array.dtype);
  if (dtype == kNumpyDtypes.end()) {
    throw invalid_input(key + " has dtype " + in_quotes(array.dtype) +
                        "; store weights as <f4 or <f8");
  }
  const auto type = static_cast<ml::TensorType>(dtype - kNumpyDtypes.begin());
  check_elements(array, ml::element_bytes(type), key);
  const std::string_view bytes = stored.buffers.emplace_back(std::move(array.bytes));
  return {key, type, array.shape, bytes.substr(array.header_bytes)};
}

std::vector<double> read_vector(const ml::Tensor& tensor) {
  check_finite(tensor);
  if (tensor.type == ml::TensorType::kDouble) {
    return ml::parameters_from<double>(tensor.data);
  }
  if (tensor.type != ml::TensorType::kFloat) {
    throw invalid_input(tensor.name + " needs dtype <f4 or <f8");
  }
  const std::vector<float> values = ml::parameters_from<float>(tensor.data);
  return {values.begin(), values.end()};
}

/// Decodes the ASCII string stored in a scalar or single-element array.
std::string read_text(const NpyArray& array, const std::string& what) {
  const bool wide = array.dtype.starts_with("<U");
  const bool is_scalar = array.shape.empty() || array.shape == std::vector<std::uint64_t>{1};
  const std::size_t step = wide ? kCharacterBytes : 1;
  const std::string_view data = array.data();
  const std::string dtype = (wide ? "<U" : "|S") + std::to_string(data.size() / step);
  if (!is_scalar || array.dtype != dtype || data.size() % step != 0) {
    throw invalid_input(what +
                        " is not a single string: expected dtype <U or |S, shape () or (1,)");
  }
  std::string text;
  text.reserve(data.size() / step);
  for (std::size_t i = 0; i < data.size(); i += step) {
    const std::string_view rest = data.substr(i + 1, step - 1);
    if (static_cast<unsigned char>(data[i]) > 0x7F ||
        rest.find_first_not_of('\0') != std::string_view::npos) {
      throw invalid_input(what + " contains non-ASCII characters; write them as JSON \\u escapes");
    }
    text += data[i];
  }
  text.erase(text.find_last_not_of('\0') + 1);  // NumPy pads short strings with NULs.
  return text;
}

std::map<std::string, std::string> read_metadata(const NpyArray& array, const std::string& what) {
  const std::string text = read_text(array, what);
  auto metadata = to_string_map(parse_strict_json(text, what), what);
  for (const char* const key : {"standardization_mean", "standardization_deviation"}) {
    if (metadata.contains(key)) {
      throw invalid_input(what + " has " + key + "; use the arrays 'mean' and 'std' instead");
    }
  }
  return metadata;
}

StoredModel read_arrays(const ZipReader& zip, const std::string& name) {
  StoredModel stored;
  for (std::size_t i = 0; i < zip.entries().size(); ++i) {
    std::string bytes = zip.read(i);
    try {
      const std::string& file = zip.entries()[i].name;
      if (!file.ends_with(kNpyExtension)) {
        throw invalid_input(in_quotes(file) + " is not a .npy file");
      }
      const std::string key = file.substr(0, file.size() - kNpyExtension.size());
      check_tensor_name(key);
      NpyArray array = parse_npy(std::move(bytes), key);
      if (key == kMetadata) {
        stored.metadata = read_metadata(array, key);
      } else if (key == kMean || key == kDeviation) {
        auto& [mean, deviation] = stored.standardization;
        (key == kMean ? mean : deviation) = read_vector(read_array(std::move(array), key, stored));
      } else if (key.starts_with("backbone.")) {
        throw invalid_input("a pretrained network can be stored only as .safetensors");
      } else {
        stored.tensors.push_back(read_array(std::move(array), key, stored));
      }
    } catch (const Error& error) {
      throw not_a_model(name, error);
    }
  }
  return stored;
}

}  // namespace

std::string encode_npz(const ModelFile& model) {
  if (model.backbone) {
    throw invalid_input(
        "a model with a pretrained network can be exported only as .safetensors or, "
        "if it classifies images, as .onnx");
  }
  std::vector<ZipContent> contents;
  for (const auto& [name, type, shape, data] : stored_tensors(model)) {
    contents.push_back(content(name, kNumpyDtypes.at(static_cast<std::size_t>(type)), shape, data));
  }
  if (!model.problem.standardization.empty()) {
    const auto& [mean, deviation] = model.problem.standardization;
    contents.push_back(content(kMean, "<f8", {mean.size()}, bytes_of(mean)));
    contents.push_back(content(kDeviation, "<f8", {deviation.size()}, bytes_of(deviation)));
  }
  const std::string text = to_utf32_json(stored_metadata(model));
  contents.push_back(
      content(kMetadata, "<U" + std::to_string(text.size() / kCharacterBytes), {}, text));
  return write_zip(contents);
}

ModelFile decode_npz(std::string_view bytes,
                     const std::string& name,
                     const ImportOptions& options) {
  StoredModel stored = read_arrays(ZipReader(bytes, kArraysMax, name + ": is not a model:"), name);
  try {
    ModelFile model = load_stored_model(std::move(stored), options);
    // Users edit the arrays of this format, but not the digest in its metadata.
    if (const auto digest = model.metadata.find("parameters_sha256");
        digest != model.metadata.end()) {
      digest->second = ml::parameters_digest(model.members).hex();
    }
    return model;
  } catch (const Error& error) {
    throw not_a_model(name, error);
  }
}

bool is_gradmill_npz(std::string_view bytes) {
  return read_arrays(ZipReader(bytes, kArraysMax, ""), "").take("format").starts_with("gradmill ");
}

}  // namespace gradmill::formats
