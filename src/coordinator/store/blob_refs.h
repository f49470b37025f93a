// References, which keep blobs from being collected.
#pragma once

#include <array>
#include <span>
#include <string>
#include <vector>

#include "coordinator/store/blob_catalog.h"
#include "coordinator/store/sql/schema.h"

namespace gradmill::coordinator::storage {

/// An owner of references is one of these prefixes, followed by a job id, model name,
/// NAME@VERSION, or the digest of a blob that is stored in parts.
namespace owner {

inline constexpr const char* kInput = "input/";
inline constexpr const char* kEntry = "entry/";
inline constexpr const char* kOutput = "output/";
inline constexpr const char* kModel = "model/";
inline constexpr const char* kFile = "file/";
inline constexpr const char* kPart = "part/";

inline constexpr std::array kOfJobs = {kInput, kEntry, kOutput};

}  // namespace owner

/// Adds references to `blobs`, numbered consecutively from `first`.
inline void add_references(SqlConnection& sql,
                           const std::string& owner_name,
                           const std::vector<BlobRef>& blobs,
                           std::int64_t first = 0) {
  std::vector<Document> rows;
  rows.reserve(blobs.size());
  for (const BlobRef& ref : blobs) {
    rows.push_back({owner_name, first++, ref.digest.hex()});
  }
  schema::kBlobRefs.put_all(sql, rows);
}

/// Removes an owner's references whose numbers are in [first, last], and returns their digests.
[[nodiscard]] inline HexDigests take_references(SqlConnection& sql,
                                                const std::string& owner_name,
                                                std::int64_t first = 0,
                                                std::int64_t last = DocumentTable::kUnbounded) {
  HexDigests digests;
  for (const SqlRow& row : sql.query(
           "DELETE FROM blob_refs WHERE name = $1 AND number BETWEEN $2 AND $3 RETURNING content",
           {owner_name, first, last})) {
    digests.insert(row[0].string());
  }
  return digests;
}

}  // namespace gradmill::coordinator::storage
