// FileStore on SQL. Names and manifests are rows; chunks are objects in the blob store.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>

#include <spdlog/fmt/fmt.h>

#include "base/lru_cache.h"
#include "base/utc_time.h"
#include "blob/seaweedfs.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/chunk_repacking.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/job_data.h"
#include "coordinator/store/sql_stores.h"

namespace gradmill::coordinator::storage {
namespace {

/// How long staged chunks and idempotency keys are kept.
constexpr std::chrono::milliseconds kUploadGracePeriod = std::chrono::hours(24);
/// How long a repacked chunk stays readable if a client may be using its old extents.
constexpr std::chrono::milliseconds kReadGracePeriod = std::chrono::minutes(10);

void check_manifest(const FileManifest& file) {
  check_file_name(file.info.name);
  for (const FileExtent& extent : file.extents) {
    if (extent.bytes == 0 || extent.chunk.bytes > kFileChunkBytesMax ||
        extent.offset + extent.bytes > extent.chunk.bytes) {
      throw invalid_input("each extent of " + quoted_value(file.info.name, 200) +
                          " must be a non-empty range of a chunk of at most 4 MiB");
    }
  }
}

std::vector<BlobRef> distinct_chunks(std::span<const FileManifest> files) {
  std::set<BlobRef> chunks;
  for (const FileManifest& file : files) {
    for (const FileExtent& extent : file.extents) {
      chunks.insert(extent.chunk);
    }
  }
  return {chunks.begin(), chunks.end()};
}

std::vector<FileVersion> select_versions(SqlConnection& sql,
                                         const std::string& clauses,
                                         const SqlRow& parameters) {
  std::vector<FileVersion> versions;
  for (const Document& row : schema::kFiles.select(sql, clauses, parameters)) {
    versions.push_back(deserialize<FileVersion>(row.content));
  }
  return versions;
}

/// Returns the version that `file` names or, for version 0, the newest `limit` versions.
std::vector<FileVersion> matching_versions(SqlConnection& sql,
                                           const FileRef& file,
                                           std::int64_t limit) {
  const std::int64_t last = file.version == 0 ? DocumentTable::kUnbounded : file.version;
  return select_versions(sql,
                         "WHERE name = $1 AND number BETWEEN $2 AND $3"
                         " ORDER BY number DESC LIMIT $4",
                         {file.name, file.version, last, limit});
}

std::vector<FileVersion> insert_versions(SqlConnection& sql, std::span<const FileManifest> files) {
  std::vector<FileVersion> added;
  std::map<std::string, std::int64_t> last_versions;
  std::vector<Document> versions;
  std::vector<Document> extents;
  std::vector<Document> references;
  for (const FileManifest& file : files) {
    const std::string& name = file.info.name;
    std::int64_t& last = last_versions[name];
    if (last == 0) {
      last = std::stoll(schema::kFileNames.get(sql, name).value_or("0"));
    }
    FileVersion version{.name = name, .version = ++last, .created_ms = wall_now_ms()};
    std::int64_t index = 0;
    for (const FileExtent& extent : file.extents) {
      version.bytes += extent.bytes;
      references.push_back(
          {owner::kFile + version.ref().text(), index++, extent.chunk.digest.hex()});
    }
    versions.push_back({name, last, serialize(version)});
    extents.push_back({name, last, serialize(file.extents)});
    added.push_back(std::move(version));
  }
  std::vector<Document> names;
  names.reserve(last_versions.size());
  for (const auto& [name, last] : last_versions) {
    names.push_back({name, 0, std::to_string(last)});
  }
  schema::kFileNames.put_all(sql, names);
  schema::kFiles.put_all(sql, versions);
  schema::kFileExtents.put_all(sql, extents);
  schema::kBlobRefs.put_all(sql, references);
  return added;
}

/// Runs `change` and records its result in the current write transaction, unless the result of an
/// earlier attempt is recorded. An empty result means that nothing changed.
std::vector<FileVersion> change_files_once(
    SqlConnection& sql,
    const char* operation,
    const std::string& call_id,
    const std::function<std::vector<FileVersion>()>& change) {
  if (call_id.empty()) {
    return change();
  }
  const std::string key = sha256(operation + call_id).hex();
  if (const std::vector<Document> earlier = schema::kFileCalls.range(sql, key); !earlier.empty()) {
    return deserialize<std::vector<FileVersion>>(earlier.front().content);
  }
  std::vector<FileVersion> changed = change();
  if (!changed.empty()) {
    const std::int64_t now = wall_now_ms();
    sql.query("DELETE FROM file_calls WHERE number < $1", {now - kUploadGracePeriod.count()});
    schema::kFileCalls.put(sql, {key, now, serialize(changed)});
  }
  return changed;
}

class SqlFileStore final : public FileStore {
 public:
  SqlFileStore(const Backend& backend, StoreLocation location)
      : database_(*backend.database),
        catalog_(*backend.blobs),
        directory_(backend.blob_directory),
        location_(std::move(location)) {}

  [[nodiscard]] BlobPin put_chunk(const Blob& chunk) override { return catalog_.put_object(chunk); }

  void stage_chunk(const Blob& chunk) override {
    catalog_.staged().hold(chunk.ref, put_chunk(chunk), kUploadGracePeriod);
  }

  [[nodiscard]] Blob read_chunk(const BlobRef& chunk) override {
    if (is_stored(chunk)) {  // Checks the size first, so that no large blob is loaded.
      if (std::optional<Blob> found = catalog_.read(chunk.digest.hex())) {
        return std::move(*found);
      }
    }
    // After the restore of a partial backup, a file can reference a chunk that is not stored.
    if (!is_stored(chunk) && !is_lost(chunk)) {
      throw Error(ErrorCode::kNotFound, "the file was deleted while it was being read");
    }
    throw Error(ErrorCode::kFailed,
                "a chunk of the file is missing or corrupt in the blob store; upload the file "
                "again, or restore a backup");
  }

  [[nodiscard]] FileCommit commit(std::span<const FileManifest> files,
                                  const std::string& call_id) override {
    std::ranges::for_each(files, check_manifest);
    const std::vector<BlobRef> chunks = distinct_chunks(files);
    FileCommit result;
    // No pins are needed: the write lock excludes garbage collection.
    const PooledConnection sql = database_.begin_write();
    result.added = change_files_once(*sql, "commit", call_id, [&] {
      for (const BlobRef& chunk : chunks) {
        if (!BlobCatalog::find_object(*sql, chunk)) {
          result.missing.push_back(chunk.digest);
        }
      }
      return result.missing.empty() ? insert_versions(*sql, files) : std::vector<FileVersion>();
    });
    sql->commit();
    if (result.missing.empty()) {
      catalog_.staged().release(chunks);
    }
    return result;
  }

  std::vector<FileVersion> remove(std::span<const FileRef> files,
                                  const std::string& call_id) override {
    std::vector<FileVersion> removed;
    catalog_.commit({}, [&](SqlConnection& sql) {
      HexDigests released;
      removed = change_files_once(
          sql, "remove", call_id, [&] { return delete_versions(sql, files, released); });
      return released;
    });
    return removed;
  }

  [[nodiscard]] std::vector<FileRef> old_versions(std::uint32_t keep) override {
    const SqlRows rows = database_.reader()->query(
        "SELECT name, number FROM (SELECT name, number,"
        " row_number() OVER (PARTITION BY name ORDER BY number DESC) AS place FROM files) AS ranked"
        " WHERE place > $1 ORDER BY name, number",
        {keep});
    std::vector<FileRef> old;
    old.reserve(rows.size());
    for (const SqlRow& row : rows) {
      old.push_back({row[0].string(), row[1].integer()});
    }
    spare_inputs_of_unfetched_jobs(*database_.reader(), catalog_, old);
    return old;
  }

  void repack() override {
    const std::map<BlobRef, LiveRanges> chunks = find_sparse_chunks(*database_.reader());
    bool is_complete = true;
    for (const auto& [ref, live] : chunks) {
      if (const std::optional<Blob> sparse = catalog_.read(ref.digest.hex())) {
        replace_chunk(*sparse, live);
      } else if (is_stored(ref)) {
        is_complete = false;
      }
    }
    if (!is_complete) {
      throw Error(ErrorCode::kFailed,
                  "a chunk with a deleted file is corrupt; delete its other files too");
    }
  }

  [[nodiscard]] FileManifest open(const FileRef& file) override {
    const PooledConnection sql = database_.reader();
    const std::vector<FileVersion> found = matching_versions(*sql, file, 1);
    const std::optional<std::string> extents =
        found.empty() ? std::nullopt : schema::kFileExtents.get(*sql, file.name, found[0].version);
    if (!extents) {
      throw no_such_file(file);
    }
    FileManifest manifest{found[0], deserialize<std::vector<FileExtent>>(*extents)};
    manifest.pins = {catalog_.pin(distinct_chunks({&manifest, 1}))};
    for (const FileExtent& extent : manifest.extents) {
      if (extent.bytes < extent.chunk.bytes) {
        opened_ms_.erase(extent.chunk);
        opened_ms_.put(extent.chunk, std::make_shared<const std::int64_t>(wall_now_ms()), 1);
      }
    }
    return manifest;
  }

  [[nodiscard]] std::vector<FileVersion> list(const std::string& prefix,
                                              const std::string& after,
                                              std::size_t limit) override {
    // SQLite sorts ASCII names, which it stores as text, before all others. The casts prevent that.
    const PooledConnection sql = database_.reader();
    const std::string clauses = fmt::format(
        "WHERE CAST(name AS {0}) >= CAST($1 AS {0}) AND CAST(name AS {0}) < CAST($2 AS {0})"
        " AND number = (SELECT max(number) FROM files AS other WHERE other.name = files.name)"
        " ORDER BY CAST(name AS {0}) LIMIT $3",
        sql->bytes_type());
    // Names contain no control characters, and UTF-8 never uses the byte 0xff.
    return select_versions(
        *sql, clauses, {std::max(prefix, after + '\x01'), prefix + '\xff', limit});
  }

  [[nodiscard]] std::vector<FileVersion> versions(const std::string& name,
                                                  std::int64_t before,
                                                  std::size_t limit) override {
    return select_versions(*database_.reader(),
                           "WHERE name = $1 AND number < $2 ORDER BY number DESC LIMIT $3",
                           {name, before, limit});
  }

  [[nodiscard]] ChunkPlacement placement() override {
    if (!directory_.empty()) {
      return {"directory", std::filesystem::absolute(directory_).lexically_normal()};
    }
    if (location_.seaweedfs_filer.empty()) {
      return {"s3", location_.blobs};
    }
    const auto locator = std::make_shared<blob::SeaweedLocator>(
        location_.blobs, location_.seaweedfs_filer, location_.seaweedfs_master);
    using Servers = std::set<std::string>;
    auto servers_of =
        [this, locator, known = std::map<BlobRef, Servers>()](const BlobRef& chunk) mutable {
          if (!known.contains(chunk)) {
            const auto key = BlobCatalog::find_object(*database_.reader(), chunk);
            known.emplace(chunk, key ? locator->servers_of(*key) : Servers());
          }
          return known.at(chunk);
        };
    return {"seaweedfs", location_.blobs, std::move(servers_of)};
  }

 private:
  void replace_chunk(const Blob& sparse, const LiveRanges& live) {
    const Blob packed = pack_chunk(sparse, live);
    const BlobPin pin = put_chunk(packed);
    catalog_.commit({}, [&](SqlConnection& sql) {
      move_extents(sql, sparse.ref, live, packed.ref);
      if (const auto opened_ms = opened_ms_.find(sparse.ref);
          opened_ms != nullptr && wall_now_ms() - *opened_ms < kReadGracePeriod.count()) {
        catalog_.staged().hold(sparse.ref, catalog_.pin({&sparse.ref, 1}), kReadGracePeriod);
      }
      return HexDigests{sparse.ref.digest.hex()};
    });
  }

  /// Keeps the rows of `file_names`, so that version numbers are never reused.
  static std::vector<FileVersion> delete_versions(SqlConnection& sql,
                                                  std::span<const FileRef> files,
                                                  HexDigests& released) {
    std::vector<FileVersion> removed;
    for (const FileRef& file : files) {
      for (FileVersion& found : matching_versions(sql, file, DocumentTable::kUnbounded)) {
        schema::kFiles.remove(sql, found.name, found.version, found.version);
        schema::kFileExtents.remove(sql, found.name, found.version, found.version);
        released.merge(take_references(sql, owner::kFile + found.ref().text()));
        removed.push_back(std::move(found));
      }
    }
    return removed;
  }

  [[nodiscard]] bool is_lost(const BlobRef& chunk) {
    const SqlRows references = database_.reader()->query(
        "SELECT 1 FROM blob_refs WHERE content = $1"
        " AND NOT EXISTS (SELECT 1 FROM blobs WHERE digest = $1) LIMIT 1",
        {chunk.digest.hex()});
    return !references.empty();
  }

  [[nodiscard]] bool is_stored(const BlobRef& chunk) {
    return BlobCatalog::find_object(*database_.reader(), chunk).has_value();
  }

  Database& database_;
  BlobCatalog& catalog_;
  const std::filesystem::path directory_;  // Empty with S3.
  const StoreLocation location_;
  LruCache<BlobRef, std::int64_t> opened_ms_{16'384};  // When each shared chunk was last opened.
};

}  // namespace

FileRef add_file_version(SqlConnection& sql,
                         const std::string& name,
                         std::span<const BlobRef> chunks) {
  FileManifest file = {{.name = name}, {}};
  for (const BlobRef& chunk : chunks) {
    file.extents.push_back({chunk, 0, chunk.bytes});
  }
  return insert_versions(sql, {&file, 1}).front().ref();
}

std::unique_ptr<FileStore> make_file_store(const Backend& backend, const StoreLocation& location) {
  return std::make_unique<SqlFileStore>(backend, location);
}

}  // namespace gradmill::coordinator::storage
