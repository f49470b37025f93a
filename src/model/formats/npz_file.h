// Models in NumPy's .npz format, which numpy.load() can open without pickle. The archive contains:
//   - `layers.N.weight` [out, in] and `layers.N.bias` [out], of dtype <f4 or <f8;
//   - `mean` and `std`, of dtype <f8, if the features are standardized;
//   - `metadata`, a scalar string that holds ModelFile::metadata as a JSON object.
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
/// Tensors must be uncompressed, little-endian, row-major, finite and of one dtype. The metadata
/// and standardization are optional, so the caller must handle a missing activation function.
/// Throws Error(kInvalidInput), prefixed with the file name `name`, if the file is invalid.
[[nodiscard]] ModelFile decode_npz(std::string_view bytes, const std::string& name);

}  // namespace gradmill::formats
