// Serialises the messages and the state of fits in rounds.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/blob.h"
#include "ml/ensemble/byte_archive.h"

namespace gradmill::ml {

inline constexpr const char* kMalformedRound = "the data of a round is malformed";

/// Serialises the fields() of `value`, which it does not change.
[[nodiscard]] std::string encode_fields(auto& value) {
  ArchiveWriter writer;
  std::apply([&](const auto&... field) { (writer.field(field), ...); }, value.fields());
  return std::move(writer.bytes);
}

/// The inverse of encode_fields(). Throws Error(kInvalidInput).
template <class Value>
[[nodiscard]] Value decode_fields(std::string_view bytes) {
  Value value;
  ArchiveReader reader = {bytes, kMalformedRound};
  std::apply([&](auto&... field) { (reader.field(field), ...); }, value.fields());
  return value;
}

/// Returns an element of RoundState::blobs.
[[nodiscard]] inline Blob round_blob(std::string bytes) {
  const BlobRef ref = {{}, bytes.size()};
  return {ref, share_bytes(std::move(bytes))};
}

}  // namespace gradmill::ml
