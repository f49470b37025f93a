// Durable storage for named, versioned files.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "protocol/file_content.h"
#include "protocol/file_name.h"

namespace gradmill::coordinator {

/// Describes one immutable version of a file.
struct FileVersion {
  std::string name;
  std::int64_t version = 0;  ///< Starts at 1.
  std::uint64_t bytes = 0;
  std::int64_t created_ms = 0;  ///< Since the Unix epoch.

  [[nodiscard]] FileRef ref() const { return {name, version}; }
  friend bool operator==(const FileVersion&, const FileVersion&) = default;
};

/// A file version and its content.
struct FileManifest {
  FileVersion info;
  std::vector<FileExtent> extents;
  std::vector<std::shared_ptr<void>> pins{};  ///< Protect the chunks from deletion.
};

/// The outcome of FileStore::commit(). At most one list is non-empty.
struct FileCommit {
  std::vector<FileVersion> added;
  std::vector<Digest> missing;  ///< Chunks that must be stored first.
};

/// Describes where chunks are stored. Not thread-safe.
struct ChunkPlacement {
  std::string backend;   ///< One of directory, s3 or seaweedfs.
  std::string location;  ///< The directory, or s3://BUCKET[/PREFIX].
  /// Returns the live servers that hold a chunk. Null if the back end does not report servers.
  std::function<std::set<std::string>(const BlobRef&)> servers_of{};
};

/// Stores each file version as a list of extents of content-addressed chunks. Thread-safe.
///
/// Methods throw Error(kUnavailable) if a retry may succeed, and Error(kFailed) for a full disk or
/// corrupt data. A change with a non-empty `call_id` is applied once: for a day, a retry returns
/// the first result.
class FileStore {
 public:
  virtual ~FileStore() = default;

  /// Stores a chunk of at most kFileChunkBytesMax bytes, or repairs a corrupt copy. The chunk is
  /// protected from garbage collection while the returned pin exists.
  [[nodiscard]] virtual std::shared_ptr<void> put_chunk(const Blob& chunk) = 0;
  /// Like put_chunk(), but protects the chunk until it is committed, for up to a day. The
  /// protection also ends when the disk fills up or the leader changes.
  virtual void stage_chunk(const Blob& chunk) = 0;
  /// Reads and verifies a chunk of a file. Throws Error(kNotFound) if it is unknown. Other blobs,
  /// such as model files, are stored in other ways; read them with JobStore::read_blob().
  [[nodiscard]] virtual Blob read_chunk(const BlobRef& chunk) = 0;

  /// Adds a version to each file, atomically. Uses only the names and extents of `files`, and
  /// throws Error(kInvalidInput) if they are invalid.
  [[nodiscard]] virtual FileCommit commit(std::span<const FileManifest> files,
                                          const std::string& call_id) = 0;
  /// Deletes versions atomically, and returns those that existed. Version 0 selects all versions.
  virtual std::vector<FileVersion> remove(std::span<const FileRef> files,
                                          const std::string& call_id) = 0;
  /// Returns the versions that are not among the newest `keep` of their file.
  [[nodiscard]] virtual std::vector<FileRef> old_versions(std::uint32_t keep) = 0;
  /// Rewrites the chunks that deleted files shared with remaining files. If one is corrupt, it
  /// throws after rewriting the others.
  virtual void repack() = 0;

  /// Looks up a version and pins its chunks. Throws Error(kNotFound).
  [[nodiscard]] virtual FileManifest open(const FileRef& file) = 0;
  /// Returns the newest version of up to `limit` files whose names start with `prefix` and are
  /// greater than `after`, in byte order.
  [[nodiscard]] virtual std::vector<FileVersion> list(const std::string& prefix,
                                                      const std::string& after,
                                                      std::size_t limit) = 0;
  /// Returns up to `limit` versions whose numbers are below `before`, newest first.
  [[nodiscard]] virtual std::vector<FileVersion> versions(const std::string& name,
                                                          std::int64_t before,
                                                          std::size_t limit) = 0;
  /// The result caches its lookups, and must not outlive the store.
  [[nodiscard]] virtual ChunkPlacement placement() = 0;
};

/// Returns the error for a file or version that does not exist.
[[nodiscard]] inline Error no_such_file(const FileRef& file) {
  return {ErrorCode::kNotFound,
          "no such stored file " + quoted_value(file.text(), 200) + "; see gradmill file " +
              (file.version == 0 ? "ls" : "versions")};
}

}  // namespace gradmill::coordinator
