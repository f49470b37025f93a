#include "model/exchange/model_format.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "table/encode/encoder.h"

namespace gradmill::exchange {
namespace {

constexpr std::size_t kModelBytesMax = std::size_t{1} << 30U;

std::atomic<const ModelExporter*> registered_onnx_exporter = nullptr;

const ModelExporter& onnx_exporter() {
  const ModelExporter* const exporter = registered_onnx_exporter;
  require_input(exporter != nullptr, "this program cannot export models to ONNX");
  return *exporter;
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
  require_input(model_format_of(path) != ModelFormat::kOnnx,
                path + ": ONNX is export-only; use a .safetensors file");
  return formats::decode_model(read(path), path, options);
}

/// Rewrites an encoder of format 6 or 7 that lists the terms of texts.
formats::ModelFile with_hashed_terms(formats::ModelFile model) {
  if (const std::string text = model.metadata_value("encoder"); text.contains(R"("terms":[)")) {
    model.metadata["encoder"] = table::Encoder::from_text(text).text();
  }
  return model;
}

}  // namespace

void set_onnx_exporter(const ModelExporter* exporter) { registered_onnx_exporter = exporter; }

bool has_model_extension(const std::string& path) {
  return path.ends_with(".safetensors") || path.ends_with(".onnx");
}

bool is_gradmill_model(const std::string& path) try {
  const SharedBytes file = map_model_file(path);
  const std::string_view bytes = *file;
  if (model_format_of(path) == ModelFormat::kOnnx) {
    return bytes.find("\x12\x08gradmill") == 2;  // The second protobuf field is producer_name.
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
  return path.ends_with(".onnx") ? ModelFormat::kOnnx : ModelFormat::kSafetensors;
}

void check_exportable(const formats::ModelFile& model, const std::string& path) {
  if (model_format_of(path) == ModelFormat::kOnnx) {
    onnx_exporter().check(model);
  }
}

void write_model_file(const std::string& path, const formats::ModelFile& model) {
  const bool is_onnx = model_format_of(path) == ModelFormat::kOnnx;
  std::string start;  // The whole ONNX file, or the header that precedes the tensors.
  try {
    start = is_onnx ? onnx_exporter().encode(model)
                    : formats::encode_model_header(with_hashed_terms(model));
  } catch (const Error& error) {
    throw with_context(path + " cannot be written", error);
  }
  std::vector<std::string_view> parts = {start};
  if (!is_onnx) {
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
