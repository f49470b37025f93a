#include "blob/s3_client.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include <fmt/core.h>
#include <pugixml.hpp>

#include "base/concurrently.h"

namespace gradmill::blob {
namespace {

/// A transfer need only begin in this time, which also covers small errors of clocks.
constexpr std::chrono::minutes kUrlLifetime{5};

/// Describes the cause and the remedy of a failed attempt.
std::string describe_failure(const S3Reply& reply) {
  const std::string cause = " (" + reply.cause() + "); ";
  if (reply.status == 0) {
    return "is unreachable" + cause + "check AWS_ENDPOINT_URL and " +
           (reply.is_misconfigured ? "AWS_CA_BUNDLE" : "that the service is running");
  }
  if (reply.is_transient()) {
    return "is unavailable" + cause + "check the service's health and free space";
  }
  if (reply.code == "NoSuchBucket") {
    return "does not exist; create it, or check its name";
  }
  if (reply.code == "RequestTimeTooSkewed") {
    return "denied access" + cause + "correct this machine's clock";
  }
  if (reply.code == "ExpiredToken" || reply.code == "InvalidToken") {
    return "denied access" + cause + "renew AWS_SESSION_TOKEN, or use a credential_process";
  }
  if (reply.is_denied()) {
    return "denied access" + cause +
           "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or AWS_PROFILE, and the bucket's "
           "permissions";
  }
  if (reply.status == 507) {
    return "is out of disk space" + cause + "free some space";
  }
  return "rejected a request" + cause + "check AWS_REGION and AWS_ENDPOINT_URL";
}

/// Decodes a key in a listing with the EncodingType `url`.
std::string decoded_key(std::string_view text) {
  std::string key;
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned char byte = 0;
    const char* const digits = text.data() + at + 1;
    if (text[at] == '%' && at + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      key += static_cast<char>(byte);
      at += 2;
    } else {
      key += text[at] == '+' ? ' ' : text[at];
    }
  }
  return key;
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

/// Returns the root element of a response, which is null unless it is called `name`.
pugi::xml_node parse_reply(const S3Reply& reply, const char* name, pugi::xml_document& document) {
  return document.load_string(reply.body.c_str()) ? document.child(name) : pugi::xml_node();
}

}  // namespace

Parameters::value_type range_header(std::uint64_t offset, std::uint64_t bytes) {
  return {"range", fmt::format("bytes={}-{}", offset, offset + bytes - 1)};
}

S3Client::S3Client(S3Config config)
    : config_(std::move(config)),
      http_(config_.aws.ca_bundle, config_.stall_timeout),
      region_(config_.aws.region) {}

std::string S3Client::region() {
  const std::lock_guard lock(mutex_);
  return region_;
}

UnsignedRequest S3Client::addressed(const S3Request& request, const std::string& region) const {
  return {request.method,
          config_.bucket_url(region),
          request.key.empty() ? "" : config_.prefix + request.key,
          request.query,
          request.headers};
}

S3Reply S3Client::attempt(const S3Request& request, bool renews_credentials) {
  const Signer signer = {config_.aws.credentials(renews_credentials), region()};
  return send_once(http_,
                   {request.method, signer.sign(addressed(request, signer.region)), request.body},
                   request.download);
}

S3Reply S3Client::send(const S3Request& request) {
  S3Request complete = request;
  if (request.method == "PUT" || request.method == "POST") {
    complete.headers["content-md5"] = content_md5(request.body);
  }
  return with_retries(config_.retry_period, [&] {
    const std::string assumed = region();
    S3Reply reply = attempt(complete, false);
    const bool has_moved =
        !reply.succeeded() && reply.region != assumed && is_region_name(reply.region);
    if (has_moved) {
      const std::lock_guard lock(mutex_);
      region_ = reply.region;
    }
    return has_moved || reply.is_denied() ? attempt(complete, reply.is_denied()) : reply;
  });
}

S3Reply S3Client::call(const S3Request& request) {
  S3Reply reply = send(request);
  if (!reply.succeeded()) {
    fail(reply);
  }
  return reply;
}

std::optional<S3Reply> S3Client::call_if_exists(const S3Request& request) {
  S3Reply reply = send(request);
  // A 404 from a proxy, or for the whole bucket, does not mean that an object is lost. A response
  // to HEAD has no error code, however.
  if (reply.code == "NoSuchKey" || reply.code == "NoSuchUpload" ||
      (request.method == "HEAD" && reply.status == 404)) {
    return std::nullopt;
  }
  if (!reply.succeeded()) {
    fail(reply);
  }
  return reply;
}

ObjectPage S3Client::list(const std::string& prefix, const std::string& token, unsigned limit) {
  S3Request request = {
      .method = "GET",
      .query = {{"encoding-type", "url"},
                {"list-type", "2"},
                {"max-keys", std::to_string(limit > 0 ? limit : config_.page_size)},
                {"prefix", config_.prefix + prefix}}};
  if (!token.empty()) {
    request.query["continuation-token"] = token;
  }
  pugi::xml_document document;
  const pugi::xml_node root = parse_reply(call(request), "ListBucketResult", document);
  ObjectPage page;
  for (const pugi::xml_node& entry : root.children("Contents")) {
    const std::string key = root.child("EncodingType").empty()
                                ? entry.child_value("Key")
                                : decoded_key(entry.child_value("Key"));
    if (key.starts_with(config_.prefix + prefix)) {
      page.objects.push_back({key.substr(config_.prefix.size()),
                              entry.child("Size").text().as_ullong(),
                              entry.child_value("ETag")});
    }
  }
  const bool is_truncated = root.child("IsTruncated").text().as_bool();
  page.next = is_truncated ? root.child_value("NextContinuationToken") : "";
  if (root.empty() || (is_truncated && (page.next.empty() || page.next == token))) {
    throw malformed_response();
  }
  return page;
}

void S3Client::put(const std::string& key, std::string_view content) {
  if (content.size() > config_.part_bytes) {
    put_multipart(key, content);
  } else {
    call({.method = "PUT", .key = key, .body = content});
  }
}

void S3Client::put_multipart(const std::string& key, std::string_view content) {
  pugi::xml_document document;
  const std::string upload_id =
      parse_reply(call({"POST", key, {{"uploads", ""}}}), "InitiateMultipartUploadResult", document)
          .child_value("UploadId");
  if (upload_id.empty()) {
    throw malformed_response();
  }
  try {
    const std::string body = completion_xml(upload_parts(key, upload_id, content));
    const std::optional<S3Reply> reply =
        call_if_exists({"POST", key, {{"uploadId", upload_id}}, body});
    if (reply && parse_reply(*reply, "CompleteMultipartUploadResult", document).empty()) {
      throw malformed_response();
    }
    // An attempt whose response was lost may have completed the upload.
    if (!reply && !call_if_exists({"HEAD", key})) {
      throw lost_upload();
    }
  } catch (...) {
    static_cast<void>(attempt({"DELETE", key, {{"uploadId", upload_id}}}, false));
    throw;
  }
}

std::vector<std::string> S3Client::upload_parts(const std::string& key,
                                                const std::string& upload_id,
                                                std::string_view content) {
  constexpr std::size_t kPartsMax = 10'000;  // A limit of S3.
  const std::size_t part_bytes = std::max(config_.part_bytes, content.size() / kPartsMax + 1);
  std::vector<std::string> etags((content.size() + part_bytes - 1) / part_bytes);
  call_concurrently(etags.size(), kConcurrentUploads, [&](std::size_t index) {
    const std::optional<S3Reply> reply =
        call_if_exists({"PUT",
                        key,
                        {{"partNumber", std::to_string(index + 1)}, {"uploadId", upload_id}},
                        content.substr(index * part_bytes, part_bytes)});
    if (!reply) {
      throw lost_upload();
    }
    etags[index] = reply->etag;
  });
  return etags;
}

SignedRequest S3Client::presign(const S3Request& request) {
  const Signer signer = {config_.aws.credentials(false), region()};
  return signer.presign(addressed(request, signer.region), kUrlLifetime);
}

SignedRequest S3Client::presign_put(const std::string& key,
                                    const BlobRef& ref,
                                    const std::string& md5) {
  return presign({.method = "PUT",
                  .key = key,
                  .headers = {{"content-length", std::to_string(ref.bytes)},
                              {"content-md5", md5},
                              {"x-amz-checksum-sha256", checksum_header(ref.digest)}}});
}

void S3Client::fail(const S3Reply& reply) {
  if (reply.is_transient()) {
    throw error(ErrorCode::kUnavailable, describe_failure(reply));
  }
  throw S3Rejection(error(ErrorCode::kFailed, describe_failure(reply)),
                    reply.is_denied()              ? ErrorCode::kNotAllowed
                    : reply.code == "NoSuchBucket" ? ErrorCode::kNotFound
                                                   : ErrorCode::kInvalidInput);
}

Error S3Client::error(ErrorCode code, const std::string& problem) {
  const std::string subject = "the S3 bucket " + config_.bucket;
  return {code,
          subject + " " + problem,
          fmt::format("{} at {} {}", subject, config_.bucket_url(region()), problem)};
}

Error S3Client::malformed_response() {
  return error(ErrorCode::kFailed,
               "sent a malformed response; check that AWS_ENDPOINT_URL names an S3 service");
}

Error S3Client::lost_upload() {
  return error(ErrorCode::kUnavailable, "discarded an upload in progress; try again");
}

}  // namespace gradmill::blob
