#include "blob/s3_store.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <sstream>
#include <utility>

#include <pugixml.hpp>

#include "blob/s3_client.h"
#include "blob/validation.h"

namespace gradmill::blob {
namespace {

constexpr std::size_t kConcurrentUploads = 4;
constexpr std::size_t kPartsMax = 10'000;  // A limit of S3.

/// Calls `upload` for each index below `count` on a few threads, until one call throws.
void upload_concurrently(std::size_t count, const std::function<void(std::size_t)>& upload) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    try {
      for (std::size_t index = next++; index < count; index = next++) {
        upload(index);
      }
    } catch (...) {
      next = count;
      throw;
    }
  };
  std::vector<std::future<void>> workers;  // Their destructors wait, also after an exception.
  while (workers.size() + 1 < std::min(count, kConcurrentUploads)) {
    workers.push_back(std::async(work));
  }
  work();
  for (std::future<void>& worker : workers) {
    worker.get();
  }
}

/// Returns the body of a CompleteMultipartUpload request.
std::string completion_xml(const std::vector<std::string>& etags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  for (std::size_t index = 0; index < etags.size(); ++index) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text() = index + 1;
    part.append_child("ETag").text() = etags[index].c_str();
  }
  std::ostringstream text;
  document.save(text, "", pugi::format_raw);
  return text.str();
}

class S3Store final : public BlobStore {
 public:
  /// Lists one key to verify the endpoint, the bucket and the credentials.
  explicit S3Store(S3Config config) : config_(std::move(config)), client_(config_) {
    static_cast<void>(parse(client_.call(list_request(config_.prefix, 1)), "ListBucketResult"));
  }

  void put(std::span<const Object> objects) override {
    upload_concurrently(objects.size(), [&](std::size_t index) {
      const Object& object = objects[index];
      check_key(object.key);
      if (object.blob.bytes->size() > config_.part_bytes) {
        put_multipart(object.key, *object.blob.bytes);
      } else {
        client_.call({.method = "PUT", .key = object.key, .body = *object.blob.bytes});
      }
    });
  }

  std::optional<Blob> open_into(const std::string& key,
                                const BlobRef& expected,
                                BlobBuffer buffer) override {
    check_key(key);
    buffer.reserve(expected.bytes);
    if (!client_.call_if_exists(
            {.method = "GET", .key = key, .download = &buffer, .expected_bytes = expected.bytes})) {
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
    const std::string prefix = config_.prefix + key_namespace + "/";
    S3Request request = list_request(prefix, config_.page_size);
    std::vector<ObjectInfo> objects;
    while (true) {
      const pugi::xml_document document = parse(client_.call(request), "ListBucketResult");
      const pugi::xml_node page = document.document_element();
      for (const pugi::xml_node& entry : page.children("Contents")) {
        const std::string key = entry.child_value("Key");
        if (key.starts_with(prefix) && is_key_part(key.substr(prefix.size()))) {
          objects.push_back(
              {key.substr(config_.prefix.size()), entry.child("Size").text().as_ullong()});
        }
      }
      if (!page.child("IsTruncated").text().as_bool()) {
        return objects;
      }
      const std::string token = required_text(page, "NextContinuationToken");
      if (std::exchange(request.query["continuation-token"], token) == token) {
        throw malformed_response();
      }
    }
  }

 private:
  static S3Request list_request(const std::string& prefix, unsigned page_size) {
    return {
        .method = "GET",
        .query = {{"list-type", "2"}, {"max-keys", std::to_string(page_size)}, {"prefix", prefix}}};
  }

  void put_multipart(const std::string& key, std::string_view content) {
    const pugi::xml_document created =
        parse(client_.call({"POST", key, {{"uploads", ""}}}), "InitiateMultipartUploadResult");
    const std::string upload_id = required_text(created.document_element(), "UploadId");
    try {
      complete_upload(key, upload_id, upload_parts(key, upload_id, content));
    } catch (...) {
      client_.call_best_effort({"DELETE", key, {{"uploadId", upload_id}}});
      throw;
    }
  }

  /// Returns the ETags of the parts, in order.
  std::vector<std::string> upload_parts(const std::string& key,
                                        const std::string& upload_id,
                                        std::string_view content) {
    const std::size_t part_bytes = std::max(config_.part_bytes, content.size() / kPartsMax + 1);
    std::vector<std::string> etags((content.size() + part_bytes - 1) / part_bytes);
    upload_concurrently(etags.size(), [&](std::size_t index) {
      const S3Request request{"PUT",
                              key,
                              {{"partNumber", std::to_string(index + 1)}, {"uploadId", upload_id}},
                              content.substr(index * part_bytes, part_bytes)};
      const std::optional<S3Response> response = client_.call_if_exists(request);
      if (!response) {
        throw lost_upload();
      }
      etags[index] = response->etag;
    });
    return etags;
  }

  void complete_upload(const std::string& key,
                       const std::string& upload_id,
                       const std::vector<std::string>& etags) {
    const std::string body = completion_xml(etags);
    if (const auto response =
            client_.call_if_exists({"POST", key, {{"uploadId", upload_id}}, body})) {
      static_cast<void>(parse(*response, "CompleteMultipartUploadResult"));
    } else if (!has(key)) {  // An attempt whose response was lost may have completed the upload.
      throw lost_upload();
    }
  }

  /// Parses a response, and throws unless its root element is `root`.
  [[nodiscard]] pugi::xml_document parse(const S3Response& response, const char* root) const {
    pugi::xml_document document;
    if (!document.load_string(response.body.c_str()) || !document.child(root)) {
      throw malformed_response();
    }
    return document;
  }

  [[nodiscard]] std::string required_text(const pugi::xml_node& parent, const char* name) const {
    std::string text = parent.child_value(name);
    if (text.empty()) {
      throw malformed_response();
    }
    return text;
  }

  [[nodiscard]] Error malformed_response() const {
    return client_.error(
        ErrorCode::kFailed,
        "sent a malformed response; check that AWS_ENDPOINT_URL names an S3 service");
  }

  [[nodiscard]] Error lost_upload() const {
    return client_.error(ErrorCode::kUnavailable, "discarded an upload in progress; try again");
  }

  const S3Config config_;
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

}  // namespace gradmill::blob
