// Users' buckets, through this process's AWS settings.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/buckets.h"
#include "base/signed_request.h"
#include "blob/aws_settings.h"

namespace gradmill::blob {

class S3Client;

/// Loads the settings on first use. Without credentials, it can read public buckets.
class S3Buckets final : public SigningBuckets {
 public:
  /// See load_aws_settings() for `profile`.
  explicit S3Buckets(std::string profile = {}) : profile_(std::move(profile)) {}

  [[nodiscard]] ObjectPage list(const std::string& url, const std::string& token) override;
  [[nodiscard]] SharedBytes read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) override;
  void write(const std::string& url, std::string_view content) override;

  [[nodiscard]] SignedRequest sign_read(const ObjectVersion& object,
                                        std::uint64_t offset,
                                        std::uint64_t bytes) override;
  [[nodiscard]] SignedRequest sign_write(const std::string& url,
                                         const BlobRef& ref,
                                         const std::string& md5) override;

  /// Throws like load_aws_settings().
  [[nodiscard]] bool has_credentials();

 private:
  [[nodiscard]] const AwsSettings& settings();
  [[nodiscard]] S3Client& client_of(const std::string& bucket);

  const std::string profile_;
  std::mutex mutex_;  // Guards the members below.
  std::optional<AwsSettings> settings_;
  std::map<std::string, std::shared_ptr<S3Client>> clients_;
};

}  // namespace gradmill::blob
