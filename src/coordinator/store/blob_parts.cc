#include "coordinator/store/blob_parts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "coordinator/store/blob_refs.h"
#include "model/formats/model_file.h"

namespace gradmill::coordinator::storage {

std::vector<Blob> split_blob(const Blob& whole) {
  std::vector<Blob> parts;
  for (const std::string_view part : formats::split_at_backbone(*whole.bytes)) {
    const auto view = std::make_shared<std::pair<SharedBytes, std::string_view>>(whole.bytes, part);
    parts.push_back({{sha256(part), part.size()}, SharedBytes(view, &view->second)});
  }
  return parts;
}

void record_parts(SqlConnection& sql,
                  const std::string& digest,
                  const std::vector<Blob>& parts,
                  std::vector<std::string>& unused_keys) {
  std::vector<BlobRef> refs(parts.size());
  std::ranges::transform(parts, refs.begin(), &Blob::ref);
  add_references(sql, owner::kPart + digest, refs);
  const SqlRows copy = sql.query(
      "DELETE FROM blobs WHERE digest = $1 AND NOT EXISTS (SELECT 1 FROM blob_refs"
      " WHERE content = $1 AND substr(name, 1, 5) = 'file/') RETURNING object_key",
      {digest});
  if (!copy.empty() && !copy[0][0].string().empty()) {
    unused_keys.push_back(copy[0][0].string());
  }
}

std::vector<std::string> find_parts(SqlConnection& sql, const std::string& digest) {
  std::vector<std::string> digests;
  for (Document& row : schema::kBlobRefs.range(sql, owner::kPart + digest)) {
    digests.push_back(std::move(row.content));
  }
  return digests;
}

std::vector<std::string> unreferenced_wholes(SqlConnection& sql) {
  std::vector<std::string> digests;
  // '0' follows '/', so the range selects the prefix through the primary key.
  for (const SqlRow& row : sql.query(
           "SELECT substr(name, 6) FROM blob_refs AS part"
           " WHERE name > 'part/' AND name < 'part0' AND number = 0"
           " AND NOT EXISTS (SELECT 1 FROM blob_refs WHERE content = substr(part.name, 6))")) {
    digests.push_back(row[0].string());
  }
  return digests;
}

}  // namespace gradmill::coordinator::storage
