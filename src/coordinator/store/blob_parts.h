// Model files with a backbone are stored in parts, so that all of them share its tensors.
//
// Such a blob has no row in `blobs`. Its references as owner::kPart list its parts in order, and
// each part is an ordinary blob.
#pragma once

#include <string>
#include <vector>

#include "base/blob.h"
#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// Returns the parts in which to store a blob, which share its bytes, or nothing to store it whole.
[[nodiscard]] std::vector<Blob> split_blob(const Blob& whole);

/// Records a blob's parts in a write transaction. It deletes the row of a whole copy, unless that
/// is a chunk of a file, and adds the copy's object to `unused_keys`.
void record_parts(SqlConnection& sql,
                  const std::string& digest,
                  const std::vector<Blob>& parts,
                  std::vector<std::string>& unused_keys);

/// Returns the digests of a blob's parts in order, or nothing if it is not stored in parts.
[[nodiscard]] std::vector<std::string> find_parts(SqlConnection& sql, const std::string& digest);

/// Returns the digests of the blobs that are stored in parts and have no reference.
[[nodiscard]] std::vector<std::string> unreferenced_wholes(SqlConnection& sql);

}  // namespace gradmill::coordinator::storage
