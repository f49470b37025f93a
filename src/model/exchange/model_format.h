// Reads and writes model files. The extension selects safetensors or ONNX (export only).
#pragma once

#include <string>

#include "model/formats/model_file.h"

namespace gradmill::exchange {

enum class ModelFormat { kSafetensors, kOnnx };

/// Converts models to a format of other software. Both functions throw Error(kInvalidInput).
struct ModelExporter {
  void (*check)(const formats::ModelFile& model);  ///< See check_exportable().
  std::string (*encode)(const formats::ModelFile& model);
};

/// Chooses how this process writes .onnx files. `exporter` must never be destroyed. Thread-safe.
void set_onnx_exporter(const ModelExporter* exporter);

/// Returns whether `path` ends in .safetensors or .onnx.
[[nodiscard]] bool has_model_extension(const std::string& path);

/// Returns whether the file is a model written by any version of gradmill; false if unreadable.
[[nodiscard]] bool is_gradmill_model(const std::string& path);

/// Returns the format implied by the extension of `path`, defaulting to safetensors.
[[nodiscard]] ModelFormat model_format_of(const std::string& path);

/// Throws Error(kInvalidInput) if the format of `path` cannot hold this kind of model. Does not
/// read the parameters, so it can run before training.
void check_exportable(const formats::ModelFile& model, const std::string& path);

/// Writes `model` to `path` atomically. Throws Error(kInvalidInput), naming `path`, on failure.
void write_model_file(const std::string& path, const formats::ModelFile& model);

/// Reads a model. Throws Error(kInvalidInput), naming `path`, if the file is
/// unreadable, malformed, in ONNX format or larger than 1 GiB.
[[nodiscard]] formats::ModelFile read_model_file(const std::string& path,
                                                 const formats::ImportOptions& options = {});

/// Like read_model_file(), but copies the file instead of mapping it, so that it may be overwritten
/// while the model is in use.
[[nodiscard]] formats::ModelFile read_model_snapshot(const std::string& path);

}  // namespace gradmill::exchange
