#include "model/formats/npz_file.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/check.h"
#include "base/error.h"
#include "base/formats/npy_array.h"
#include "base/formats/strict_json.h"
#include "base/formats/text.h"
#include "base/formats/zip_archive.h"
#include "ml/parameter_bytes.h"
#include "model/formats/model_members.h"
#include "model/formats/model_tensors.h"

namespace gradmill::formats {
namespace {

using nlohmann::json;

constexpr std::string_view kNpyExtension = ".npy";
constexpr const char* kMean = "mean";
constexpr const char* kDeviation = "std";
constexpr const char* kMetadata = "metadata";
constexpr std::size_t kArraysMax = 2 * ml::kLayersMax * ml::kMembersMax + 3;
constexpr std::size_t kCharacterBytes = 4;  // NumPy stores Unicode strings as UTF-32.

std::string numpy_dtype(ml::Precision precision) {
  return precision == ml::Precision::kFloat ? "<f4" : "<f8";
}

std::optional<ml::Precision> precision_of(const std::string& dtype) {
  for (const ml::Precision precision : {ml::Precision::kFloat, ml::Precision::kDouble}) {
    if (dtype == numpy_dtype(precision)) {
      return precision;
    }
  }
  return std::nullopt;
}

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

/// Returns the prefix for error messages about `array` in the file `name`.
std::string error_prefix(const std::string& name, std::string_view array) {
  return name + ": is not a model: " + std::string(array);
}

ml::Precision check_numbers(const NpyArray& array, const std::string& what) {
  const auto precision = precision_of(array.dtype);
  if (!precision) {
    throw invalid_input(what + " has dtype " + in_quotes(array.dtype) +
                        "; <f4 and <f8 are supported");
  }
  check_elements(array, ml::element_bytes(*precision), what);
  if (const auto wrong = find_non_finite(array.data(), *precision)) {
    throw invalid_input(what + " has a non-finite value at index " + std::to_string(*wrong));
  }
  return *precision;
}

/// A model tensor together with the .npy array that holds its data.
struct NpzTensor {
  TensorInfo info;
  NpyArray array;
};

NpzTensor read_tensor(NpyArray array, std::string_view key, const std::string& name) {
  NpzTensor tensor{.info = parse_tensor_name(key, name), .array = {}};
  set_shape(tensor.info, array.shape, name);
  tensor.info.precision = check_numbers(array, error_prefix(name, key));
  tensor.array = std::move(array);
  return tensor;
}

std::vector<double> read_vector(const NpyArray& array, const std::string& what) {
  if (check_numbers(array, what) == ml::Precision::kDouble) {
    return ml::parameters_from<double>(array.data());
  }
  const std::vector<float> values = ml::parameters_from<float>(array.data());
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

void check_standardization(const ml::Standardization& standardization,
                           std::size_t columns,
                           const std::string& name) {
  if (standardization.mean.size() != standardization.deviation.size()) {
    throw not_a_model(name, "mean and std do not have the same shape, or one is missing");
  }
  if (!standardization.empty() && standardization.mean.size() != columns) {
    throw not_a_model(name, "mean and std need shape (" + std::to_string(columns) + ",)");
  }
  check_deviation(standardization.deviation, name);
}

/// Concatenates the tensors' data. Consumes the tensors, because a model may be large.
std::string concatenate_data(std::vector<NpzTensor> tensors) {
  std::size_t bytes = 0;
  for (const NpzTensor& tensor : tensors) {
    bytes += tensor.array.data().size();
  }
  std::string data;
  data.reserve(bytes);
  for (NpzTensor& tensor : tensors) {
    data += tensor.array.data();
    tensor.array = {};
  }
  return data;
}

}  // namespace

std::string encode_npz(const ModelFile& model) {
  if (model.backbone) {
    throw invalid_input("a model with a pretrained network can be exported only as .safetensors");
  }
  GRADMILL_CHECK(ml::parameter_count(model.topology) != 0);
  const std::string dtype = numpy_dtype(model.precision);
  std::string_view data = model.parameters;
  std::vector<ZipContent> contents;
  for (const TensorInfo& tensor : tensors_of(model)) {
    GRADMILL_CHECK(tensor.bytes() <= data.size());
    contents.push_back(content(tensor.name(),
                               dtype,
                               {tensor.shape.begin(), tensor.shape.end()},
                               data.substr(0, tensor.bytes())));
    data.remove_prefix(tensor.bytes());
  }
  if (!model.standardization.empty()) {
    const auto& [mean, deviation] = model.standardization;
    contents.push_back(content(kMean, "<f8", {mean.size()}, bytes_of(mean)));
    contents.push_back(content(kDeviation, "<f8", {deviation.size()}, bytes_of(deviation)));
  }
  std::string text;
  if (const auto metadata = metadata_with_members(model); !metadata.empty()) {
    text = to_utf32_json(metadata);
    contents.push_back(
        content(kMetadata, "<U" + std::to_string(text.size() / kCharacterBytes), {}, text));
  }
  return write_zip(contents);
}

ModelFile decode_npz(std::string_view bytes, const std::string& name) {
  const ZipReader zip(bytes, kArraysMax, name + ": is not a model:");
  ModelFile model;
  std::vector<NpzTensor> tensors;
  for (std::size_t i = 0; i < zip.entries().size(); ++i) {
    const std::string& file = zip.entries()[i].name;
    if (!file.ends_with(kNpyExtension)) {
      throw not_a_model(name, in_quotes(file) + " is not a .npy file");
    }
    const std::string key = file.substr(0, file.size() - kNpyExtension.size());
    const bool vector = key == kMean || key == kDeviation;
    if (!vector && key != kMetadata) {
      // Validate the name now, because the error messages below include it unescaped.
      static_cast<void>(parse_tensor_name(key, name));
    }
    const std::string what = error_prefix(name, key);
    NpyArray array = parse_npy(zip.read(i), what);
    if (vector) {
      auto& [mean, deviation] = model.standardization;
      (key == kMean ? mean : deviation) = read_vector(array, what);
    } else if (key == kMetadata) {
      model.metadata = read_metadata(array, what);
      check_model_format(model.metadata, name);
    } else {
      tensors.push_back(read_tensor(std::move(array), key, name));
    }
  }
  read_members(model, sort_into_file_order(tensors), name);
  check_standardization(model.standardization, standardized_columns(model, name), name);
  model.parameters = concatenate_data(std::move(tensors));
  return model;
}

}  // namespace gradmill::formats
