// The cluster's store and a user's bucket in memory. tests/ha/corruption_test.py uses a real
// server.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "base/buckets.h"
#include "blob/s3_signature.h"
#include "coordinator/ports/direct_store.h"

namespace gradmill::corruption_test {

/// Like S3, it checks an upload only against the MD5 digest that was signed. Thread-safe.
class MemoryObjects final : public coordinator::DirectStore, public SigningBuckets {
 public:
  void keep(const Blob& blob) { write(blob.ref.digest.hex(), *blob.bytes); }
  [[nodiscard]] Blob load(const BlobRef& ref) {
    const SharedBytes bytes = find(ref.digest.hex());
    if (bytes == nullptr) {
      throw blob_not_found(ref);
    }
    return {ref, bytes};
  }

  /// Performs a signed upload, and returns whether it was accepted.
  [[nodiscard]] bool upload(const SignedRequest& request, std::string_view bytes) {
    const bool is_intact = blob::content_md5(bytes) == request.headers.at(0);
    if (is_intact) {
      write(request.url, bytes);
    }
    return is_intact;
  }
  [[nodiscard]] SharedBytes download(const SignedRequest& request, std::uint64_t bytes) {
    return read({request.url}, std::stoull(request.headers.at(0)), bytes);
  }

  std::optional<SignedRequest> sign_read(const BlobRef& blob,
                                         std::uint64_t offset,
                                         std::uint64_t bytes) override {
    return sign_read(ObjectVersion{blob.digest.hex()}, offset, bytes);
  }
  coordinator::DirectUpload begin_upload(const BlobRef& blob, const std::string& md5) override {
    const std::string key = blob.digest.hex();
    return {sign_write(key, blob, md5),
            [this, key] { return find(key) == nullptr ? nullptr : std::make_shared<int>(); }};
  }
  void lend(const Blob& blob) override { keep(blob); }

  ObjectPage list(const std::string& url, const std::string& /*token*/) override {
    const std::lock_guard lock(mutex_);
    ObjectPage page;
    for (const auto& [key, bytes] : objects_) {
      if (is_within(key, url)) {
        page.objects.push_back({key, bytes->size(), sha256(*bytes).hex()});
      }
    }
    return page;
  }
  SharedBytes read(const ObjectVersion& object,
                   std::uint64_t offset,
                   std::uint64_t bytes) override {
    const std::lock_guard lock(mutex_);
    return share_bytes(std::string(objects_.at(object.url)->substr(offset, bytes)));
  }
  void write(const std::string& url, std::string_view content) override {
    const std::lock_guard lock(mutex_);
    objects_[url] = share_bytes(std::string(content));
  }
  SignedRequest sign_read(const ObjectVersion& object,
                          std::uint64_t offset,
                          std::uint64_t /*bytes*/) override {
    return {object.url, {std::to_string(offset)}};
  }
  SignedRequest sign_write(const std::string& url,
                           const BlobRef& /*ref*/,
                           const std::string& md5) override {
    return {url, {md5}};
  }

 private:
  [[nodiscard]] SharedBytes find(const std::string& key) {
    const std::lock_guard lock(mutex_);
    return objects_.contains(key) ? objects_.at(key) : nullptr;
  }

  std::mutex mutex_;
  std::map<std::string, SharedBytes> objects_;
};

}  // namespace gradmill::corruption_test
