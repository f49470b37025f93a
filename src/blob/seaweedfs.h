// Asks SeaweedFS which volume servers hold an object. The S3 protocol has no such request.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace gradmill::blob {

/// Looks up an object's volumes at the filer, and a volume's servers at the master. It caches the
/// servers of each volume, so use a new locator for each report. Not thread-safe.
class SeaweedLocator {
 public:
  /// `location` is `s3://BUCKET[/PREFIX]`. The URLs have the form `http[s]://HOST:PORT`.
  SeaweedLocator(const std::string& location, const std::string& filer_url, std::string master_url);

  /// Returns the HOST:PORT of each live server that has a complete copy of the object. Throws
  /// Error(kFailed) if the filer or the master gives no valid response.
  [[nodiscard]] std::set<std::string> servers_of(const std::string& key);

 private:
  [[nodiscard]] const std::set<std::string>& servers_of_volume(std::uint64_t volume);
  /// Returns the array `field` of the JSON object at `url`, or an empty array for status 404.
  [[nodiscard]] nlohmann::json fetch_array(const std::string& url, const char* field);

  std::string objects_url_;
  std::string master_url_;
  std::unique_ptr<void, void (*)(void*)> handle_;  // A libcurl easy handle.
  std::map<std::uint64_t, std::set<std::string>> volumes_;
};

}  // namespace gradmill::blob
