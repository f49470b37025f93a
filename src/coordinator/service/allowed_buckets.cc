#include "coordinator/service/allowed_buckets.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::coordinator {
namespace {

bool is_within_any(const std::string& url, const std::vector<std::string>& prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](const std::string& prefix) { return is_within(url, prefix); });
}

}  // namespace

void AllowedBuckets::check(const std::string& url,
                           const std::vector<std::string>& allowed,
                           const char* verb) const {
  static_cast<void>(S3Url::parse(url));  // Rejects '..'.
  if (const std::string& own = rules_.own_store;
      !own.empty() && (is_within(url, own) || is_within(own, url))) {
    throw Error(
        ErrorCode::kNotAllowed,
        fmt::format(
            "{}: overlaps the cluster's own store, which jobs may not {}; use another prefix",
            plain_line(url),
            verb));
  }
  if (!is_within_any(url, allowed)) {
    throw Error(
        ErrorCode::kNotAllowed,
        fmt::format("{0}: the cluster may {1} {2}; an administrator can change that with "
                    "--allow-{1}, or you can work without the cluster (--local)",
                    plain_line(url),
                    verb,
                    allowed.empty() ? "no buckets"
                                    : fmt::format("only below {}", fmt::join(allowed, ", "))));
  }
}

void AllowedBuckets::check_read(const std::string& url) const {
  check(url, rules_.readable, "read");
}

void AllowedBuckets::check_write(const std::string& url) const {
  check(url, rules_.writable, "write");
}

ObjectPage AllowedBuckets::list(const std::string& url, const std::string& token) {
  is_within_any(url, rules_.writable) ? check_write(url) : check_read(url);
  return source_->list(url, token);
}

SharedBytes AllowedBuckets::read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) {
  check_read(object.url);
  return source_->read(object, offset, bytes);
}

void AllowedBuckets::write(const std::string& url, std::string_view content) {
  check_write(url);
  source_->write(url, content);
}

SignedRequest AllowedBuckets::sign_read(const ObjectVersion& object,
                                        std::uint64_t offset,
                                        std::uint64_t bytes) {
  check_read(object.url);
  return source_->sign_read(object, offset, bytes);
}

SignedRequest AllowedBuckets::sign_write(const std::string& url,
                                         const BlobRef& ref,
                                         const std::string& md5) {
  check_write(url);
  return source_->sign_write(url, ref, md5);
}

}  // namespace gradmill::coordinator
