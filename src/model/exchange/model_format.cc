#include "model/exchange/model_format.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "model/exchange/onnx_file.h"
#include "model/formats/npz_file.h"

namespace gradmill::exchange {
namespace {

constexpr std::size_t kModelBytesMax = std::size_t{1} << 30U;

constexpr std::array<std::pair<std::string_view, ModelFormat>, 3> kExtensions = {{
    {".safetensors", ModelFormat::kSafetensors},
    {".npz", ModelFormat::kNpz},
    {".onnx", ModelFormat::kOnnx},
}};

/// A serialised model: the whole file, or only the header that precedes the parameters.
struct Encoded {
  std::string bytes;
  bool whole = true;
};

Encoded encoded(const formats::ModelFile& model, ModelFormat format) {
  switch (format) {
    case ModelFormat::kNpz:
      return {formats::encode_npz(model)};
    case ModelFormat::kOnnx:
      return {encode_onnx(model)};
    case ModelFormat::kSafetensors:
      break;
  }
  return {.bytes = formats::encode_model_header(model), .whole = false};
}

SharedBytes map_model_file(const std::string& path) {
  SharedBytes file = map_file(path);
  if (file->size() > kModelBytesMax) {
    throw invalid_input(
        fmt::format("{}: has {} bytes; the limit is {} bytes", path, file->size(), kModelBytesMax));
  }
  return file;
}

formats::ModelFile decode_file(const std::string& path,
                               SharedBytes (*read)(const std::string&),
                               const formats::ImportOptions& options) {
  const ModelFormat format = model_format_of(path);
  if (format == ModelFormat::kOnnx) {
    throw invalid_input(path + ": ONNX is export-only; use a .safetensors or .npz file");
  }
  const SharedBytes bytes = read(path);
  return format == ModelFormat::kNpz ? formats::decode_npz(*bytes, path, options)
                                     : formats::decode_model(bytes, path, options);
}

}  // namespace

bool has_model_extension(const std::string& path) {
  return std::any_of(kExtensions.begin(), kExtensions.end(), [&](const auto& entry) {
    return path.ends_with(entry.first);
  });
}

bool is_gradmill_model(const std::string& path) try {
  const SharedBytes file = map_model_file(path);
  const std::string_view bytes = *file;
  switch (model_format_of(path)) {
    case ModelFormat::kNpz:
      return formats::is_gradmill_npz(bytes);
    case ModelFormat::kOnnx:  // The second protobuf field is producer_name.
      return bytes.find("\x12\x08gradmill") == 2;
    case ModelFormat::kSafetensors:
      break;
  }
  std::uint64_t length = 0;
  const std::size_t start = bytes.copy(reinterpret_cast<char*>(&length), sizeof length);
  const std::string_view header = bytes.substr(start, length);
  // The importer of pretrained models writes a space after each colon.
  return header.starts_with(R"({"__metadata__":)") &&
         (header.find(R"("format": "gradmill )") != std::string::npos ||
          header.find(R"("format":"gradmill )") != std::string::npos);
} catch (const Error&) {
  return false;
}

ModelFormat model_format_of(const std::string& path) {
  for (const auto& [extension, format] : kExtensions) {
    if (path.ends_with(extension)) {
      return format;
    }
  }
  return ModelFormat::kSafetensors;
}

void check_exportable(const formats::ModelFile& model, const std::string& path) {
  if (model_format_of(path) == ModelFormat::kOnnx) {
    check_onnx_support(model);
  }
}

void write_model_file(const std::string& path, const formats::ModelFile& model) {
  const ModelFormat format = model_format_of(path);
  Encoded file;
  try {
    file = encoded(model, format);
  } catch (const Error& error) {
    throw with_context(path + " cannot be written", error);
  }
  std::vector<std::string_view> parts = {file.bytes};
  if (!file.whole) {
    std::ranges::copy(formats::data_section(model), std::back_inserter(parts));
  }
  write_file_durably(path, parts);
}

formats::ModelFile read_model_file(const std::string& path, const formats::ImportOptions& options) {
  return decode_file(path, map_model_file, options);
}

formats::ModelFile read_model_snapshot(const std::string& path) {
  const auto copy = [](const std::string& file) {
    return share_bytes(read_file(file, kModelBytesMax));
  };
  return decode_file(path, copy, {});
}

}  // namespace gradmill::exchange
