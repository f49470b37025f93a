#include "blob/s3_config.h"

#include <fmt/core.h>

#include "base/buckets.h"

namespace gradmill::blob {

std::string S3Config::bucket_url(const std::string& region) const {
  if (!aws.endpoint.empty()) {
    return aws.endpoint + '/' + bucket;
  }
  // Amazon prefers the bucket in the host name, but its certificate does not cover further dots.
  return !bucket.contains('.') ? fmt::format("https://{}.s3.{}.amazonaws.com", bucket, region)
                               : fmt::format("https://s3.{}.amazonaws.com/{}", region, bucket);
}

S3Config make_s3_config(std::string_view location, const Environment& environment) {
  const S3Url url = S3Url::parse(location);
  S3Config config = {url.bucket,
                     load_aws_settings(environment),
                     url.key.empty() ? "" : without_final_slash(url.key) + '/'};
  require_input(config.aws.credentials(false).has_value(),
                "S3 credentials are missing; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                "AWS_PROFILE");
  return config;
}

}  // namespace gradmill::blob
