// Content-addressed blobs on top of the database and an object store.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "blob/blob_store.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/store/loose_objects.h"
#include "coordinator/store/sql/database.h"
#include "coordinator/store/staged_pins.h"
#include "coordinator/store/store_disks.h"

namespace gradmill::coordinator::storage {

/// Blobs up to this size are stored in the database, so a small checkpoint costs one fsync.
inline constexpr std::uint64_t kInlineBlobBytes = 256U << 10U;
/// The number of blobs that one write transaction inserts or deletes, so that it stays short.
inline constexpr std::size_t kBlobsPerTransaction = 256;

/// SHA-256 digests in hexadecimal, as the database stores them.
using HexDigests = std::set<std::string>;
/// Rows of the table `blob_refs`, as owner and number.
using References = std::set<std::pair<std::string, std::int64_t>>;

class BlobUsage;

/// Maps digests to inline bytes or object keys, and deletes blobs that are neither referenced in
/// the table `blob_refs` nor pinned. README.md explains why deletion is safe. Thread-safe.
class BlobCatalog final : private DirectStore {
 public:
  /// Changes rows in a write transaction. Returns the blobs that it has superseded.
  using Change = std::function<HexDigests(SqlConnection&)>;

  BlobCatalog(Database& database,
              std::unique_ptr<blob::BlobStore> objects,
              std::string store_id,
              std::unique_ptr<StoreDisks> disks);

  /// Protects blobs from deletion, whether or not they are stored yet.
  [[nodiscard]] BlobPin pin(std::span<const BlobRef> blobs);
  /// Stores and pins blobs. An existing copy is verified, and replaced if it is corrupt.
  [[nodiscard]] BlobPin put(std::span<const Blob> blobs);
  /// Like put(), but uses the object store even for a small blob.
  [[nodiscard]] BlobPin put_object(const Blob& content);
  /// Makes a stored, pinned blob an object if it is inline, so that it can be a chunk of a file.
  void make_object(const BlobRef& ref, Reserve reserve);
  /// Returns the key of a blob if it is stored as an object and has the expected size.
  [[nodiscard]] static std::optional<std::string> find_object(SqlConnection& sql,
                                                              const BlobRef& ref);
  /// Returns the pins of unfinished uploads. Garbage collection releases those that have expired.
  [[nodiscard]] StagedPins& staged() { return staged_; }
  /// Stores blobs and commits `change`. Superseded blobs are deleted as soon as they are unused.
  /// Like every method that stores blobs, throws OutOfDiskSpace if they do not fit.
  void commit(std::span<const Blob> blobs, const Change& change, Reserve reserve = Reserve::kLeave);
  /// Like commit(), but splits no blob (see blob_parts.h), and so adds no references of its own.
  void commit_whole(std::span<const Blob> blobs, const Change& change, Reserve reserve);
  /// See JobStore.
  void check_space();
  [[nodiscard]] DirectStore* direct();
  [[nodiscard]] StoreHealth health() const { return {disks_->measure(), failed_writes_}; }

  /// Returns the blobs that are not stored. The caller must have pinned them.
  [[nodiscard]] std::vector<Digest> missing(std::span<const BlobRef> blobs);
  /// Reads and verifies a blob. Returns nullopt if it is unknown, missing or corrupt.
  /// An object is streamed into a buffer of `cache`, if there is one.
  [[nodiscard]] std::optional<Blob> read(const std::string& digest, BlobCache* cache = nullptr);
  /// As above, but looks the blob up in the caller's snapshot, and joins no parts.
  [[nodiscard]] std::optional<Blob> read(SqlConnection& snapshot,
                                         const std::string& digest,
                                         BlobCache* cache);

  /// Deletes unused blobs, and objects that a crash or a deposed leader left without a row.
  Garbage collect_garbage();
  /// Returns the blobs that would be unused without the references `ignored`.
  [[nodiscard]] Garbage list_garbage(const References& ignored);
  [[nodiscard]] std::uint64_t total_bytes();

 private:
  // direct_blobs.cc
  std::optional<SignedRequest> sign_read(const BlobRef& ref,
                                         std::uint64_t offset,
                                         std::uint64_t bytes) override;
  DirectUpload begin_upload(const BlobRef& ref, const std::string& md5) override;
  void lend(const Blob& content) override;
  [[nodiscard]] std::optional<std::string> key_of(const BlobRef& ref);
  [[nodiscard]] LooseObjectPtr new_loose_object(const BlobRef& ref);
  /// Returns the object that a node has uploaded for a blob with its pin or without bytes, or null.
  [[nodiscard]] LooseObjectPtr loose_object_of(const Blob& given);
  /// Adds rows for those `blobs` that have such an object. Adds the objects that
  /// they replace to `unused_keys`.
  void record_loose_objects(SqlConnection& sql,
                            std::span<const Blob> blobs,
                            std::vector<std::string>& unused_keys);

  /// Reads and verifies an object. Returns nullopt if it is missing or corrupt.
  [[nodiscard]] std::optional<Blob> load_object(const std::string& key,
                                                const BlobRef& ref,
                                                BlobCache* cache);
  [[nodiscard]] std::optional<Blob> load(const std::string& digest,
                                         const SqlRows& entry,
                                         BlobCache* cache = nullptr);
  /// Joins the parts of a blob. Returns nullopt if it has none, or one is missing or corrupt.
  [[nodiscard]] std::optional<Blob> join_parts(const std::string& digest, BlobCache* cache);
  /// Releases the parts of the blobs that are neither referenced nor pinned.
  void release_unused_parts();
  /// Stores blobs as objects, and then records their keys.
  void upload(std::span<const Blob> blobs, Reserve reserve);
  /// Counts the current exception as a failed write, and rethrows it.
  [[noreturn]] void rethrow_failed_write();
  /// Deletes a blob's row unless it is referenced. Adds its object, if any, to `keys`.
  static bool delete_row(SqlConnection& sql,
                         const std::string& digest,
                         std::vector<std::string>& keys);
  /// Returns this store's objects that have no row and are not being uploaded.
  [[nodiscard]] std::vector<blob::ObjectInfo> find_orphans();
  /// Deletes the objects of a failed upload, unless their rows were committed after all.
  void abandon(std::span<const blob::Object> uploads);
  /// Deletes objects that have no row. Returns false if some are left for a later call to
  /// collect_garbage(), because a backup is running or an error occurred.
  bool delete_objects(const std::vector<std::string>& keys);

  Database& database_;
  const std::unique_ptr<blob::BlobStore> objects_;
  const std::string store_id_;
  const std::unique_ptr<StoreDisks> disks_;
  std::atomic<std::uint64_t> failed_writes_ = 0;
  const std::shared_ptr<BlobUsage> usage_;  // Shared with pins, which may outlive the catalog.
  StagedPins staged_;
  LooseObjects loose_{*objects_};
  std::mutex lending_;
  HexDigests superseded_;  // Those that are still pinned. Guarded by the write transaction.
};

}  // namespace gradmill::coordinator::storage
