#include "blob/s3_store.h"

#include <utility>

#include "base/buckets.h"
#include "base/concurrently.h"
#include "blob/s3_client.h"
#include "blob/validation.h"

namespace gradmill::blob {
namespace {

class S3Store final : public BlobStore, private Presigner {
 public:
  /// Lists one key to verify the endpoint, the bucket and the credentials.
  explicit S3Store(S3Config config) : client_(std::move(config)) {
    static_cast<void>(client_.list("", "", 1));
  }

  void put(std::span<const Object> objects) override {
    call_concurrently(objects.size(), kConcurrentUploads, [&](std::size_t index) {
      check_key(objects[index].key);
      client_.put(objects[index].key, *objects[index].blob.bytes);
    });
  }

  std::optional<Blob> open_into(const std::string& key,
                                const BlobRef& expected,
                                BlobBuffer buffer) override {
    check_key(key);
    buffer.reserve(expected.bytes);
    if (!client_.call_if_exists(
            {.method = "GET", .key = key, .download = {&buffer, expected.bytes}})) {
      return std::nullopt;
    }
    return verified_blob(key, buffer.finish(), expected);
  }

  bool has(const std::string& key) override {
    check_key(key);
    return client_.call_if_exists({.method = "HEAD", .key = key}).has_value();
  }

  void remove(const std::string& key) override {
    check_key(key);
    client_.call_if_exists({.method = "DELETE", .key = key});
  }

  std::vector<ObjectInfo> list(const std::string& key_namespace) override {
    check_namespace(key_namespace);
    std::vector<ObjectInfo> objects;
    ObjectPage page;
    do {
      page = client_.list(key_namespace + '/', page.next);
      for (const ObjectVersion& object : page.objects) {
        if (is_key_part(object.url.substr(key_namespace.size() + 1))) {
          objects.push_back({object.url, object.bytes});
        }
      }
    } while (!page.next.empty());
    return objects;
  }

  Presigner* presigner() override { return this; }

 private:
  SignedRequest sign_read(const std::string& key,
                          std::uint64_t offset,
                          std::uint64_t bytes) override {
    check_key(key);
    return client_.presign({.method = "GET", .key = key, .headers = {range_header(offset, bytes)}});
  }

  SignedRequest sign_write(const std::string& key,
                           const BlobRef& ref,
                           const std::string& md5) override {
    check_key(key);
    return client_.presign_put(key, ref, md5);
  }

  S3Client client_;
};

}  // namespace

std::unique_ptr<BlobStore> open_s3_store(S3Config config) {
  try {
    return std::make_unique<S3Store>(std::move(config));
  } catch (const Error& error) {
    throw Error(error.code() == ErrorCode::kFailed ? ErrorCode::kInvalidInput : error.code(),
                error.log_message());
  }
}

void register_s3_store() {
  register_blob_store(kS3Scheme, [](const std::string& url) {
    return open_s3_store(make_s3_config(url, std::getenv));
  });
}

}  // namespace gradmill::blob
