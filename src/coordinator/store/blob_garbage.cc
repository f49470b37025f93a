// The garbage collection of BlobCatalog. README.md explains why deletion is safe.
#include <algorithm>
#include <map>

#include "coordinator/store/blob_catalog.h"
#include "coordinator/store/blob_parts.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/blob_usage.h"
#include "coordinator/store/object_keys.h"

namespace gradmill::coordinator::storage {
namespace {

void add_garbage(Garbage& garbage, const std::string& name, std::uint64_t bytes) {
  garbage.files.push_back(name);
  garbage.bytes += bytes;
}

}  // namespace

std::vector<blob::ObjectInfo> BlobCatalog::find_orphans() {
  // List first: if the fence still holds afterwards, no later leader wrote any of these objects.
  std::vector<blob::ObjectInfo> objects = objects_->list(store_id_);
  const PooledConnection sql = database_.begin_write();
  std::set<std::string> known;
  for (const SqlRow& row :
       sql->query("SELECT object_key FROM blobs WHERE object_key IS NOT NULL")) {
    known.insert(row[0].string());
  }
  std::erase_if(objects, [&](const blob::ObjectInfo& object) {
    const std::optional<std::string> digest = digest_in_key(object.key);
    return !digest || known.contains(object.key) || usage_->is_pinned(*digest);
  });
  return objects;
}

void BlobCatalog::release_unused_parts() {
  const PooledConnection sql = database_.begin_write();
  for (const std::string& digest : unreferenced_wholes(*sql)) {
    if (usage_->claim_for_deletion(digest)) {
      schema::kBlobRefs.remove(*sql, owner::kPart + digest);
    }
  }
  sql->commit();
}

Garbage BlobCatalog::collect_garbage() {
  staged_.release_expired();
  // Orphans come first, because deleting them works even on a full disk.
  Garbage garbage;
  for (const blob::ObjectInfo& orphan : find_orphans()) {
    if (!delete_objects({orphan.key})) {
      break;
    }
    add_garbage(garbage, orphan.key, orphan.bytes);
  }
  release_unused_parts();
  const SqlRows unreferenced = database_.reader()->query(
      "SELECT digest, bytes FROM blobs"
      " WHERE NOT EXISTS (SELECT 1 FROM blob_refs WHERE content = digest)");
  for (std::span<const SqlRow> remaining = unreferenced; !remaining.empty();) {
    const auto batch = remaining.first(std::min(remaining.size(), kBlobsPerTransaction));
    remaining = remaining.subspan(batch.size());
    std::vector<std::string> keys;
    {
      const PooledConnection sql = database_.begin_write();
      for (const SqlRow& row : batch) {
        const std::string digest = row[0].string();
        if (usage_->claim_for_deletion(digest) && delete_row(*sql, digest, keys)) {
          add_garbage(garbage, digest, row[1].integer<std::uint64_t>());
        }
      }
      sql->commit();
    }
    delete_objects(keys);
  }
  database_.unfenced_writer()->shrink();
  return garbage;
}

Garbage BlobCatalog::list_garbage(const References& ignored) {
  Garbage garbage;
  for (const blob::ObjectInfo& orphan : find_orphans()) {
    add_garbage(garbage, orphan.key, orphan.bytes);
  }
  const PooledConnection sql = database_.reader();
  sql->begin_read();
  HexDigests referenced;
  std::multimap<std::string, std::string> parts;  // By the digest of their whole.
  for (const SqlRow& row : sql->query("SELECT name, number, content FROM blob_refs")) {
    if (const std::string name = row[0].string(); name.starts_with(owner::kPart)) {
      parts.emplace(name.substr(name.find('/') + 1), row[2].string());
    } else if (!ignored.contains({name, row[1].integer()})) {
      referenced.insert(row[2].string());
    }
  }
  for (const auto& [whole, part] : parts) {
    if (referenced.contains(whole) || usage_->is_pinned(whole)) {
      referenced.insert(part);
    }
  }
  for (const SqlRow& row : sql->query("SELECT digest, bytes FROM blobs")) {
    const std::string digest = row[0].string();
    if (!referenced.contains(digest) && !usage_->is_pinned(digest)) {
      add_garbage(garbage, digest, row[1].integer<std::uint64_t>());
    }
  }
  return garbage;
}

}  // namespace gradmill::coordinator::storage
