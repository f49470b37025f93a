#include "blob/s3_config.h"

#include <algorithm>
#include <cctype>
#include <initializer_list>

#include "base/check.h"
#include "base/error.h"
#include "base/plain_text.h"

// Errors in this file do not quote the rejected value, which may contain a misplaced secret.

namespace gradmill::blob {
namespace {

/// Accepts only names that need no escaping in a URL, because versions of libcurl differ in how
/// they sign escaped paths.
bool is_url_segment(std::string_view name) {
  return !name.empty() && name != "." && name != ".." &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
         });
}

/// Removes the first segment of `path`, and the slash after it.
std::string take_segment(std::string_view& path) {
  std::string segment(path.substr(0, path.find('/')));
  if (!is_url_segment(segment)) {
    throw invalid_input(
        "invalid S3 location: expected s3://BUCKET[/PREFIX] with names of letters, digits, "
        "'-', '_' and '.'; the endpoint and credentials belong in the AWS_* variables");
  }
  path.remove_prefix(std::min(segment.size() + 1, path.size()));
  return segment;
}

/// Returns the first non-empty value among the variables `names`, or else `fallback`.
std::string first_variable(const Environment& environment,
                           std::initializer_list<const char*> names,
                           const char* fallback = "") {
  for (const char* name : names) {
    const char* value = environment(name);
    if (value == nullptr || *value == '\0') {
      continue;
    }
    if (has_controls(value)) {
      throw invalid_input(std::string(name) +
                          " contains a line break or another control character");
    }
    return value;
  }
  return fallback;
}

std::string make_bucket_url(std::string endpoint,
                            const std::string& bucket,
                            const std::string& region) {
  if (endpoint.empty()) {
    // Amazon prefers the bucket in the host name, but its certificate does not cover further dots.
    const std::string host = "s3." + region + ".amazonaws.com";
    return "https://" +
           (bucket.find('.') == std::string::npos ? bucket + "." + host : host + "/" + bucket);
  }
  endpoint.erase(endpoint.find_last_not_of('/') + 1);
  const bool has_scheme = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  if (!has_scheme || endpoint.find_first_of("@?# ") != std::string::npos) {
    throw invalid_input(
        "AWS_ENDPOINT_URL must have the form http[s]://HOST[:PORT], without credentials");
  }
  return endpoint + "/" + bucket;
}

}  // namespace

S3Config make_s3_config(std::string_view location, const Environment& environment) {
  GRADMILL_CHECK(location.starts_with(kS3Scheme));
  location.remove_prefix(kS3Scheme.size());
  S3Config config;
  config.bucket = take_segment(location);
  while (!location.empty()) {
    config.prefix += take_segment(location) + "/";
  }

  config.region = first_variable(environment, {"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1");
  if (!is_url_segment(config.region)) {
    throw invalid_input("AWS_REGION must be the name of a region, such as us-east-1");
  }
  config.bucket_url =
      make_bucket_url(first_variable(environment, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}),
                      config.bucket,
                      config.region);
  config.ca_bundle = first_variable(environment, {"AWS_CA_BUNDLE"});

  config.access_key_id = first_variable(environment, {"AWS_ACCESS_KEY_ID"});
  config.secret_access_key = first_variable(environment, {"AWS_SECRET_ACCESS_KEY"});
  config.session_token = first_variable(environment, {"AWS_SESSION_TOKEN"});
  if (config.access_key_id.empty() || config.secret_access_key.empty()) {
    throw invalid_input(
        "S3 credentials are missing; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  return config;
}

}  // namespace gradmill::blob
