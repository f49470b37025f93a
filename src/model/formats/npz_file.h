// Models in NumPy's .npz format, which numpy.load() can open without pickle. The archive contains:
//   - the members' tensors, named as in a safetensors file;
//   - `mean` and `std`, of dtype <f8, if the features are standardized;
//   - `metadata`, a scalar string that holds the metadata as a JSON object.
#pragma once

#include <string>
#include <string_view>

#include "model/formats/model_file.h"

namespace gradmill::formats {

/// Serialises `model` as a .npz file. The output is deterministic. Throws Error(kInvalidInput) if
/// the metadata is not valid UTF-8.
[[nodiscard]] std::string encode_npz(const ModelFile& model);

/// Parses and validates a model written by encode_npz() or numpy.savez(). Safe for untrusted input:
/// sizes are checked against the file before memory is allocated.
///
/// Tensors must be uncompressed, little-endian, row-major and finite. The metadata and
/// standardization are optional.
/// Throws Error(kInvalidInput), prefixed with the file name `name`, if the file is invalid.
[[nodiscard]] ModelFile decode_npz(std::string_view bytes,
                                   const std::string& name,
                                   const ImportOptions& options = {});

/// Returns whether a release of gradmill wrote the archive. Throws Error(kInvalidInput) if it is
/// malformed.
[[nodiscard]] bool is_gradmill_npz(std::string_view bytes);

}  // namespace gradmill::formats
