// The objects in users' buckets that a cluster may read and write.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/buckets.h"

namespace gradmill::coordinator {

/// All are `s3://` URLs of buckets or prefixes.
struct BucketRules {
  std::vector<std::string> readable{};
  std::vector<std::string> writable{};  ///< These can also be listed, but not read.
  std::string own_store{};              ///< Is never allowed. May be empty.
};

/// Enforces BucketRules on every call. Besides the errors of Buckets,
/// methods throw Error(kNotAllowed) with the option that would allow the call. Thread-safe.
class AllowedBuckets final : public SigningBuckets {
 public:
  /// `source` may be null if the rules allow nothing.
  AllowedBuckets(BucketRules rules, std::shared_ptr<SigningBuckets> source)
      : rules_(std::move(rules)), source_(std::move(source)) {}

  void check_read(const std::string& url) const;
  void check_write(const std::string& url) const;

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

 private:
  void check(const std::string& url,
             const std::vector<std::string>& allowed,
             const char* verb) const;

  const BucketRules rules_;
  const std::shared_ptr<SigningBuckets> source_;
};

}  // namespace gradmill::coordinator
