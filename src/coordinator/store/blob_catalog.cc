#include "coordinator/store/blob_catalog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/event_log.h"
#include "coordinator/store/blob_parts.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/blob_usage.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/object_keys.h"

namespace gradmill::coordinator::storage {
namespace {

constexpr std::uint64_t kInlineBytesPerTransaction = 4U << 20U;  // Keeps transactions short.

/// Returns the blob's row, if any: size, object key and inline data.
SqlRows find_entry(SqlConnection& sql, const std::string& digest) {
  return sql.query("SELECT bytes, object_key, data FROM blobs WHERE digest = $1", {digest});
}

std::string object_key(const SqlRows& entry) { return entry.empty() ? "" : entry[0][1].string(); }

void log_corrupt_blob(const std::string& name) {
  log_event({.level = LogLevel::kError,
             .event = "blob_corrupt",
             .fields = {{"blob", name}},
             .message = "the blob is missing or corrupt; upload it again, or restore a backup"});
}

/// Inserts as many blobs as one transaction should hold, and returns the others.
std::span<const Blob> insert_inline(SqlConnection& sql, std::span<const Blob> blobs) {
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  while (count < std::min(blobs.size(), kBlobsPerTransaction) &&
         bytes < kInlineBytesPerTransaction) {
    const Blob& next = blobs[count++];
    bytes += next.ref.bytes;
    sql.query(
        "INSERT INTO blobs (digest, bytes, data) VALUES ($1, $2, $3) ON CONFLICT (digest)"
        " DO UPDATE SET bytes = excluded.bytes, data = excluded.data"
        " WHERE blobs.data IS NULL OR blobs.data <> excluded.data",
        {next.ref.digest.hex(), next.ref.bytes, std::string(*next.bytes)});
  }
  return blobs.subspan(count);
}

}  // namespace

BlobCatalog::BlobCatalog(Database& database,
                         std::unique_ptr<blob::BlobStore> objects,
                         std::string store_id,
                         std::unique_ptr<StoreDisks> disks)
    : database_(database),
      objects_(std::move(objects)),
      store_id_(std::move(store_id)),
      disks_(std::move(disks)),
      usage_(std::make_shared<BlobUsage>()) {}

BlobPin BlobCatalog::pin(std::span<const BlobRef> blobs) { return usage_->pin(blobs); }

BlobPin BlobCatalog::put(std::span<const Blob> blobs) {
  BlobPin pin = usage_->pin(blobs);
  for (const Blob& given : blobs) {
    usage_->mark_unverified(given.ref.digest.hex());
  }
  commit(blobs, [](SqlConnection&) { return HexDigests(); });
  return pin;
}

BlobPin BlobCatalog::put_object(const Blob& content) try {
  BlobPin pinned = pin({&content.ref, 1});
  upload({&content, 1}, Reserve::kLeave);
  return pinned;
} catch (const Error&) {
  rethrow_failed_write();
}

void BlobCatalog::make_object(const BlobRef& ref, Reserve reserve) try {
  if (ref.bytes > kInlineBlobBytes) {
    return;
  }
  if (const std::optional<Blob> found = read(ref.digest.hex())) {  // Else it logs the corruption.
    upload({&*found, 1}, reserve);
  }
} catch (const Error&) {
  rethrow_failed_write();
}

void BlobCatalog::check_space() try {
  static_cast<void>(disks_->claim({}, Reserve::kLeave));
} catch (const Error&) {
  rethrow_failed_write();
}

void BlobCatalog::rethrow_failed_write() try {
  ++failed_writes_;
  throw;
} catch (const OutOfDiskSpace&) {
  staged_.release_all();  // Unfinished uploads must not keep the disk full.
  throw;
}

std::optional<std::string> BlobCatalog::find_object(SqlConnection& sql, const BlobRef& ref) {
  const SqlRows entry = find_entry(sql, ref.digest.hex());
  if (object_key(entry).empty() || entry[0][0].integer<std::uint64_t>() != ref.bytes) {
    return std::nullopt;
  }
  return object_key(entry);
}

void BlobCatalog::commit(std::span<const Blob> blobs, const Change& change, Reserve reserve) {
  const BlobPin pin = usage_->pin(blobs);
  std::vector<Blob> stored;
  std::vector<Blob> wholes;
  std::map<std::string, std::vector<Blob>> parts_of;
  for (const Blob& given : blobs) {
    const std::string digest = given.ref.digest.hex();
    if (given.bytes == nullptr || loose_object_of(given) != nullptr || parts_of.contains(digest) ||
        usage_->is_intact(digest)) {
      continue;
    }
    const std::vector<Blob> parts = split_blob(given);
    (parts.empty() ? stored : wholes).push_back(given);
    for (const Blob& part : parts) {
      usage_->mark_unverified(part.ref.digest.hex());  // A new model must not inherit corruption.
      stored.push_back(part);
      parts_of[digest].push_back(part);
    }
  }
  std::vector<std::string> unused_keys;
  const auto record_and_change = [&](SqlConnection& sql) {
    record_loose_objects(sql, blobs, unused_keys);
    for (const auto& [digest, parts] : parts_of) {
      record_parts(sql, digest, parts, unused_keys);
    }
    return change(sql);
  };
  commit_whole(stored, record_and_change, reserve);
  usage_->mark_intact(wholes);
  delete_objects(unused_keys);
}

void BlobCatalog::commit_whole(std::span<const Blob> blobs,
                               const Change& change,
                               Reserve reserve) try {
  const BlobPin pin = usage_->pin(blobs);
  std::vector<Blob> small;
  std::vector<Blob> large;
  std::set<Digest> seen;
  for (const Blob& given : blobs) {
    if (given.bytes != nullptr && seen.insert(given.ref.digest).second &&
        !usage_->is_intact(given.ref.digest.hex())) {
      (given.ref.bytes <= kInlineBlobBytes ? small : large).push_back(given);
    }
  }
  upload(large, reserve);
  usage_->mark_intact(large);
  std::uint64_t inline_bytes = 0;
  for (const Blob& given : small) {
    inline_bytes += given.ref.bytes;
  }
  const auto space = small.empty() ? nullptr : disks_->claim({.database = inline_bytes}, reserve);

  // The last batch of inline blobs, usually the only one, shares the transaction of the change.
  std::vector<std::string> keys;
  std::span<const Blob> remaining = small;
  do {
    const PooledConnection sql = database_.begin_write();
    remaining = insert_inline(*sql, remaining);
    if (remaining.empty()) {
      superseded_.merge(change(*sql));
      for (const std::string& digest : std::exchange(superseded_, {})) {
        if (usage_->claim_for_deletion(digest)) {
          delete_row(*sql, digest, keys);
        } else {
          superseded_.insert(digest);
        }
      }
    }
    sql->commit();
  } while (!remaining.empty());
  usage_->mark_intact(small);
  delete_objects(keys);
} catch (const Error&) {
  rethrow_failed_write();
}

void BlobCatalog::upload(std::span<const Blob> blobs, Reserve reserve) {
  std::uint64_t bytes = 0;
  std::vector<blob::Object> uploads;
  std::map<std::string, std::string> previous_keys;  // By digest; empty for a new blob.
  for (const Blob& given : blobs) {
    const std::string digest = given.ref.digest.hex();
    // A write transaction waits for a deletion that began before the blob was pinned.
    const SqlRows entry = find_entry(*database_.begin_write(), digest);
    if (object_key(entry).empty() || !load(digest, entry)) {
      previous_keys[digest] = object_key(entry);
      bytes += given.ref.bytes;
      uploads.push_back({new_object_key(store_id_, digest, database_.epoch()), given});
    }
  }
  if (uploads.empty()) {
    return;
  }
  const auto space = disks_->claim({.objects = bytes}, reserve);
  std::vector<std::string> unused_keys;
  try {
    objects_->put(uploads);
    const PooledConnection sql = database_.begin_write();
    for (const blob::Object& object : uploads) {
      const std::string digest = object.blob.ref.digest.hex();
      // Compare and swap, because another thread may have uploaded the same blob meanwhile.
      const SqlRows swapped = sql->query(
          "INSERT INTO blobs (digest, bytes, object_key) VALUES ($1, $2, $3) ON CONFLICT (digest)"
          " DO UPDATE SET bytes = excluded.bytes, object_key = excluded.object_key"
          " WHERE coalesce(blobs.object_key, '') = $4 RETURNING bytes",
          {digest, object.blob.ref.bytes, object.key, previous_keys[digest]});
      unused_keys.push_back(swapped.empty() ? object.key : previous_keys[digest]);
    }
    sql->commit();
  } catch (const Error&) {
    abandon(uploads);
    throw;
  }
  std::erase(unused_keys, "");
  delete_objects(unused_keys);
}

void BlobCatalog::abandon(std::span<const blob::Object> uploads) {
  std::vector<std::string> keys;
  for (const blob::Object& object : uploads) {
    if (object_key(find_entry(*database_.begin_write(), object.blob.ref.digest.hex())) !=
        object.key) {
      keys.push_back(object.key);
    }
  }
  delete_objects(keys);
}

std::vector<Digest> BlobCatalog::missing(std::span<const BlobRef> blobs) {
  std::vector<BlobRef> unknown(blobs.begin(), blobs.end());
  std::erase_if(unknown, [&](const BlobRef& ref) { return usage_->is_intact(ref.digest.hex()); });
  std::vector<Digest> digests;
  if (unknown.empty()) {
    return digests;
  }
  // A write transaction waits for a deletion that began before the blobs were pinned.
  static_cast<void>(database_.begin_write());
  const PooledConnection sql = database_.reader();
  const auto has_row = [&](const std::string& digest) {
    return !sql->query("SELECT 1 FROM blobs WHERE digest = $1", {digest}).empty();
  };
  for (const BlobRef& ref : unknown) {
    if (has_row(ref.digest.hex())) {
      continue;
    }
    if (const auto parts = find_parts(*sql, ref.digest.hex());
        parts.empty() || !std::ranges::all_of(parts, has_row)) {
      digests.push_back(ref.digest);
    }
  }
  return digests;
}

std::optional<Blob> BlobCatalog::read(const std::string& digest, BlobCache* cache) {
  if (const LooseObjectPtr loose = loose_.find(digest)) {
    if (std::optional<Blob> found = load_object(loose->key, loose->ref, cache)) {
      return found;
    }
    loose_.withdraw(loose);
  }
  const SqlRows entry = find_entry(*database_.reader(), digest);
  const std::optional<Blob> found = load(digest, entry, cache);
  return found ? found : join_parts(digest, cache);
}

std::optional<Blob> BlobCatalog::join_parts(const std::string& digest, BlobCache* cache) {
  const std::vector<std::string> names = find_parts(*database_.reader(), digest);
  if (names.empty()) {
    return std::nullopt;
  }
  std::vector<Blob> parts;
  std::uint64_t bytes = 0;
  Sha256 hash;
  for (const std::string& name : names) {
    const SqlRows entry = find_entry(*database_.reader(), name);
    if (const std::optional<Blob> part = load(name, entry, cache)) {
      bytes += part->ref.bytes;
      hash.add(*part->bytes);
      parts.push_back(*part);
    }
  }
  const BlobRef ref = {hash.finish(), bytes};
  if (ref.digest.hex() != digest) {
    usage_->mark_unverified(digest);
    return std::nullopt;
  }
  BlobBuffer whole = cache != nullptr ? cache->allocate(bytes) : BlobBuffer();
  whole.reserve(bytes);
  for (const Blob& part : parts) {
    whole.append(*part.bytes);
  }
  return Blob{ref, whole.finish()};
}

std::optional<Blob> BlobCatalog::read(SqlConnection& snapshot,
                                      const std::string& digest,
                                      BlobCache* cache) {
  return load(digest, find_entry(snapshot, digest), cache);
}

std::optional<Blob> BlobCatalog::load(const std::string& digest,
                                      const SqlRows& entry,
                                      BlobCache* cache) {
  const std::optional<Digest> expected = parse_digest(digest);
  if (entry.empty() || !expected) {
    return std::nullopt;
  }
  if (const std::string key = object_key(entry); !key.empty()) {
    return load_object(key, {*expected, entry[0][0].integer<std::uint64_t>()}, cache);
  }
  if (Blob found = make_blob(entry[0][2].string()); found.ref.digest == *expected) {
    return found;
  }
  usage_->mark_unverified(digest);
  log_corrupt_blob(digest);
  return std::nullopt;
}

std::optional<Blob> BlobCatalog::load_object(const std::string& key,
                                             const BlobRef& ref,
                                             BlobCache* cache) {
  try {
    if (std::optional<Blob> found = objects_->open_into(
            key, ref, cache != nullptr ? cache->allocate(ref.bytes) : BlobBuffer())) {
      return found;
    }
  } catch (const blob::CorruptBlob&) {  // Reported below.
  }
  usage_->mark_unverified(ref.digest.hex());
  usage_->mark_corrupt(key);
  log_corrupt_blob(key);
  return std::nullopt;
}

bool BlobCatalog::delete_row(SqlConnection& sql,
                             const std::string& digest,
                             std::vector<std::string>& keys) {
  const SqlRows deleted = sql.query(
      "DELETE FROM blobs WHERE digest = $1"
      " AND NOT EXISTS (SELECT 1 FROM blob_refs WHERE content = $1) RETURNING bytes, object_key",
      {digest});
  if (!object_key(deleted).empty()) {
    keys.push_back(object_key(deleted));
  }
  return !deleted.empty();
}

bool BlobCatalog::delete_objects(const std::vector<std::string>& keys) try {
  // The rows are already gone, so a backup that starts after this check cannot see them.
  if (!keys.empty() && database_.begin_write()->is_backup_running()) {
    return false;
  }
  for (const std::string& key : keys) {
    objects_->remove(key);
  }
  return true;
} catch (const Error& error) {
  log_event(
      {.level = LogLevel::kWarning, .event = "blob_not_deleted", .message = error.log_message()});
  return false;
}

std::uint64_t BlobCatalog::total_bytes() {
  const SqlRow row = database_.reader()->query_row("SELECT CAST(sum(bytes) AS BIGINT) FROM blobs");
  return row[0].integer<std::uint64_t>();
}

}  // namespace gradmill::coordinator::storage
