// Checks of keys and content that all blob stores share.
#pragma once

#include <string>
#include <string_view>

#include "blob/blob_store.h"

namespace gradmill::blob {

/// Returns whether `part` is a valid namespace or name.
[[nodiscard]] bool is_key_part(std::string_view part);

/// Throws Error(kInvalidInput) unless `key` has the form NAMESPACE/NAME.
void check_key(std::string_view key);

/// Throws Error(kInvalidInput) unless `key_namespace` is a valid namespace.
void check_namespace(std::string_view key_namespace);

/// Returns the error for an object whose content is not what was stored.
[[nodiscard]] CorruptBlob corrupt_object(const std::string& key);

/// Returns `content` as a blob. Throws CorruptBlob if it does not match `expected`.
[[nodiscard]] Blob verified_blob(const std::string& key,
                                 SharedBytes content,
                                 const BlobRef& expected);

}  // namespace gradmill::blob
