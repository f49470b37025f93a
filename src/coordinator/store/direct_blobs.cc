// The part of BlobCatalog that lets nodes transfer blobs. README.md has the rules.

#include <utility>

#include "coordinator/store/blob_catalog.h"
#include "coordinator/store/blob_usage.h"
#include "coordinator/store/object_keys.h"

namespace gradmill::coordinator::storage {

DirectStore* BlobCatalog::direct() { return objects_->presigner() == nullptr ? nullptr : this; }

std::optional<std::string> BlobCatalog::key_of(const BlobRef& ref) {
  const LooseObjectPtr loose = loose_.find(ref.digest.hex());
  return loose != nullptr && loose->ref == ref ? loose->key : find_object(*database_.reader(), ref);
}

LooseObjectPtr BlobCatalog::new_loose_object(const BlobRef& ref) {
  return loose_.create(
      new_object_key(store_id_, ref.digest.hex(), database_.epoch()), ref, pin({&ref, 1}));
}

std::optional<SignedRequest> BlobCatalog::sign_read(const BlobRef& ref,
                                                    std::uint64_t offset,
                                                    std::uint64_t bytes) {
  const std::optional<std::string> key = key_of(ref);
  return key ? std::optional(objects_->presigner()->sign_read(*key, offset, bytes)) : std::nullopt;
}

DirectUpload BlobCatalog::begin_upload(const BlobRef& ref, const std::string& md5) {
  const LooseObjectPtr object = new_loose_object(ref);
  return {objects_->presigner()->sign_write(object->key, ref, md5), [this, object]() -> BlobPin {
            return objects_->has(object->key) ? loose_.publish(object) : nullptr;
          }};
}

void BlobCatalog::lend(const Blob& content) {
  const std::lock_guard one_at_a_time(lending_);  // Many nodes ask for the same blob at once.
  LooseObjectPtr object = loose_.find(content.ref.digest.hex());
  if (object == nullptr) {
    if (key_of(content.ref)) {
      return;
    }
    object = new_loose_object(content.ref);
    const blob::Object upload = {object->key, content};
    objects_->put({&upload, 1});
    object = loose_.publish(object);
  }
  loose_.keep_with(std::move(object), content.bytes);
}

LooseObjectPtr BlobCatalog::loose_object_of(const Blob& given) {
  const LooseObjectPtr object = loose_.find(given.ref.digest.hex());
  return given.bytes == nullptr || given.pin == object ? object : nullptr;
}

void BlobCatalog::record_loose_objects(SqlConnection& sql,
                                       std::span<const Blob> blobs,
                                       std::vector<std::string>& unused_keys) {
  for (const Blob& given : blobs) {
    const std::string digest = given.ref.digest.hex();
    const LooseObjectPtr object = loose_object_of(given);
    if (object == nullptr) {
      continue;
    }
    const SqlRows row = sql.query("SELECT object_key FROM blobs WHERE digest = $1", {digest});
    const std::string recorded = row.empty() ? "" : row[0][0].string();
    // Only a node vouches for this object, so it may replace nothing but a corrupt one.
    if (!row.empty() && (recorded == object->key || !usage_->is_corrupt(recorded))) {
      continue;
    }
    object->may_have_row = true;
    sql.query(
        "INSERT INTO blobs (digest, bytes, object_key) VALUES ($1, $2, $3) ON CONFLICT (digest)"
        " DO UPDATE SET bytes = excluded.bytes, object_key = excluded.object_key",
        {digest, object->ref.bytes, object->key});
    if (!recorded.empty()) {
      unused_keys.push_back(recorded);
    }
  }
}

}  // namespace gradmill::coordinator::storage
