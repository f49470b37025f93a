#include "blob/s3_buckets.h"

#include <cstdlib>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "blob/s3_client.h"

namespace gradmill::blob {
namespace {

/// Runs `call`, and makes its errors name `url` and have the codes of Buckets.
auto about_url(const std::string& url, const auto& call) {
  const auto renamed = [&](const Error& error, ErrorCode code) {
    return Error(
        code, plain_line(url) + ": " + error.what(), plain_line(url) + ": " + error.log_message());
  };
  try {
    return call();
  } catch (const S3Rejection& rejection) {
    throw renamed(rejection, rejection.cause());
  } catch (const Error& error) {
    throw renamed(error,
                  error.code() == ErrorCode::kFailed ? ErrorCode::kInvalidInput : error.code());
  }
}

S3Request range_request(const ObjectVersion& object, std::uint64_t offset, std::uint64_t bytes) {
  const std::string key = S3Url::parse(object.url).key;
  require_input(!key.empty() && !object.etag.empty() && !has_controls(object.etag) && bytes > 0 &&
                    offset <= object.bytes && bytes <= object.bytes - offset,
                plain_line(object.url) + ": has no such version or range");
  return {.method = "GET",
          .key = key,
          .headers = {range_header(offset, bytes), {"if-match", object.etag}}};
}

}  // namespace

const AwsSettings& S3Buckets::settings() {
  const std::lock_guard lock(mutex_);
  return settings_ ? *settings_ : settings_.emplace(load_aws_settings(std::getenv, profile_));
}

bool S3Buckets::has_credentials() { return settings().credentials(false).has_value(); }

S3Client& S3Buckets::client_of(const std::string& bucket) {
  const AwsSettings& aws = settings();
  const std::lock_guard lock(mutex_);
  std::shared_ptr<S3Client>& client = clients_[bucket];
  if (client == nullptr) {
    client = std::make_shared<S3Client>(S3Config{bucket, aws});
  }
  return *client;
}

ObjectPage S3Buckets::list(const std::string& url, const std::string& token) {
  const S3Url parts = S3Url::parse(url);
  S3Client& client = client_of(parts.bucket);
  return about_url(url, [&] {
    ObjectPage single;
    if (token.empty() && !parts.key.empty() && !parts.key.ends_with('/')) {
      // A policy may allow reading without listing, or only the keys below this one.
      if (const S3Reply reply = client.send({"HEAD", parts.key}); reply.succeeded()) {
        single.objects.push_back({url, reply.content_bytes, reply.etag});
      } else if (reply.status == 0 || reply.is_transient()) {
        client.fail(reply);
      }
    }
    // Some services show a directory as an empty object.
    if (!single.objects.empty() && single.objects.front().bytes > 0) {
      return single;
    }
    ObjectPage page =
        client.list(parts.key.empty() ? "" : without_final_slash(parts.key) + '/', token);
    for (ObjectVersion& object : page.objects) {
      object.url = fmt::format("{}{}/{}", kS3Scheme, parts.bucket, object.url);
    }
    const bool is_empty_object =
        page.objects.empty() && !single.objects.empty() && !single.objects.front().etag.empty();
    return is_empty_object ? single : page;
  });
}

SharedBytes S3Buckets::read(const ObjectVersion& object,
                            std::uint64_t offset,
                            std::uint64_t bytes) {
  BlobBuffer buffer;
  S3Request request = range_request(object, offset, bytes);
  buffer.reserve(bytes);
  request.download = {&buffer, bytes};
  S3Client& client = client_of(S3Url::parse(object.url).bucket);
  return about_url(object.url, [&] {
    const S3Reply reply = client.send(request);
    // A service that ignores If-Match still reports the ETag.
    require_input(
        reply.status != 412 && reply.status != 416 && reply.code != "NoSuchKey" &&
            (!reply.succeeded() || reply.etag.empty() || reply.etag == object.etag),
        "was changed or deleted after it was listed; start again when nothing writes to it");
    if (!reply.succeeded()) {
      client.fail(reply);
    }
    require_input(buffer.size() == bytes, "the service did not return the requested range");
    return buffer.finish();
  });
}

void S3Buckets::write(const std::string& url, std::string_view content) {
  const S3Url parts = S3Url::parse(url);
  require_input(!parts.key.empty(), plain_line(url) + ": names a bucket instead of an object");
  S3Client& client = client_of(parts.bucket);
  about_url(url, [&] { client.put(parts.key, content); });
}

SignedRequest S3Buckets::sign_read(const ObjectVersion& object,
                                   std::uint64_t offset,
                                   std::uint64_t bytes) {
  return client_of(S3Url::parse(object.url).bucket).presign(range_request(object, offset, bytes));
}

SignedRequest S3Buckets::sign_write(const std::string& url,
                                    const BlobRef& ref,
                                    const std::string& md5) {
  const S3Url parts = S3Url::parse(url);
  return client_of(parts.bucket).presign_put(parts.key, ref, md5);
}

}  // namespace gradmill::blob
