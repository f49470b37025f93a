// Objects in users' S3 buckets, as opposed to the blobs in a cluster's own store.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob_cache.h"
#include "base/blob_loader.h"
#include "base/fields.h"
#include "base/signed_request.h"

namespace gradmill {

inline constexpr std::string_view kS3Scheme = "s3://";

[[nodiscard]] inline bool is_s3_url(std::string_view path) { return path.starts_with(kS3Scheme); }

[[nodiscard]] inline bool is_web_url(std::string_view path) {
  return path.starts_with("https://") || path.starts_with("http://");
}

/// The parts of `s3://BUCKET[/KEY]`. The key is not escaped.
struct S3Url {
  std::string bucket;
  std::string key;

  /// Throws Error(kInvalidInput) for a malformed URL, and for a key with an empty, `.` or `..`
  /// segment, which some services would resolve to another key.
  [[nodiscard]] static S3Url parse(std::string_view url);
};

/// Returns `url` without trailing slashes.
[[nodiscard]] std::string without_final_slash(std::string_view url);

/// Returns whether `url` is `prefix` or lies below it. Trailing slashes make no difference.
[[nodiscard]] bool is_within(std::string_view url, std::string_view prefix);

/// An object with the content that it had when it was listed.
struct ObjectVersion {
  std::string url{};
  std::uint64_t bytes = 0;
  std::string etag{};
};

auto as_tuple(MaybeConst<ObjectVersion> auto& object) {
  return std::tie(object.url, object.bytes, object.etag);
}

struct ObjectPage {
  std::vector<ObjectVersion> objects{};
  std::string next{};  ///< The token of the next page, or empty.
};

/// Lists, reads and writes objects by their `s3://` URLs. Thread-safe.
///
/// Methods throw Error(kNotFound) for a missing bucket, Error(kNotAllowed) if access is denied,
/// Error(kUnavailable) if the service does not respond, and otherwise Error(kInvalidInput).
/// Messages contain no credentials or signatures.
class Buckets {
 public:
  virtual ~Buckets() = default;

  /// Returns the object at `url` if there is one, and otherwise a page of the objects below it, in
  /// order of their keys. `token` is empty, or ObjectPage::next.
  [[nodiscard]] virtual ObjectPage list(const std::string& url, const std::string& token) = 0;

  /// Reads a range of at least one byte. Throws Error(kInvalidInput) if the object has changed.
  [[nodiscard]] virtual SharedBytes read(const ObjectVersion& object,
                                         std::uint64_t offset,
                                         std::uint64_t bytes) = 0;

  /// Creates or replaces an object.
  virtual void write(const std::string& url, std::string_view content) = 0;
};

/// Buckets whose objects other machines can transfer without credentials.
class SigningBuckets : public Buckets {
 public:
  /// Returns the request that read() would make.
  [[nodiscard]] virtual SignedRequest sign_read(const ObjectVersion& object,
                                                std::uint64_t offset,
                                                std::uint64_t bytes) = 0;
  /// Returns a request that can write only the content `ref`, which has this Payload::md5.
  [[nodiscard]] virtual SignedRequest sign_write(const std::string& url,
                                                 const BlobRef& ref,
                                                 const std::string& md5) = 0;
};

/// Keeps what another Buckets has read. Both arguments must outlive it.
class CachingBuckets final : public Buckets {
 public:
  CachingBuckets(Buckets& source, BlobCache& cache) : source_(source), cache_(cache) {}

  [[nodiscard]] ObjectPage list(const std::string& url, const std::string& token) override {
    return source_.list(url, token);
  }
  [[nodiscard]] SharedBytes read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) override;
  void write(const std::string& url, std::string_view content) override {
    source_.write(url, content);
  }

 private:
  Buckets& source_;
  BlobCache& cache_;
};

/// Returns the objects of all pages, except for the empty ones that only mark a directory. Throws
/// Error(kNotFound) if there are none, Error(kInvalidInput) if there are over a million, and
/// Error(kCancelled) after a stop request.
[[nodiscard]] std::vector<ObjectVersion> list_objects(Buckets& buckets,
                                                      const std::string& url,
                                                      const std::stop_token& stop = {});

/// Throws Error(kInvalidInput) if there is an object at or below `url`.
void check_empty_prefix(Buckets& buckets, const std::string& url);

/// Where the content of a blob begins: in a stored blob, or in an object.
struct BlobOrigin {
  BlobRef whole{};  ///< Unless there is an `object`.
  std::optional<ObjectVersion> object{};
  std::uint64_t offset = 0;
};

/// Returns a range of an object as a blob without bytes. Its digest is not that of its content,
/// which is unknown, but of the object's version and the range.
[[nodiscard]] Blob object_range(const ObjectVersion& object,
                                std::uint64_t offset,
                                std::uint64_t bytes);

/// Returns the range of `whole` that starts at `offset` and is the blob `ref`. It shares the bytes
/// and the pin of `whole`. Throws Error(kInvalidInput) if it does not fit.
[[nodiscard]] Blob slice_of(const Blob& whole, std::uint64_t offset, const BlobRef& ref);

/// Returns `blob` with its bytes, which come from its origin if it has one. `buckets` may be null
/// if that cannot be an object.
[[nodiscard]] Blob load_blob(Blob blob, const BlobLoader& load, Buckets* buckets = nullptr);

}  // namespace gradmill
