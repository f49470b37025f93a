#include "blob/seaweedfs.h"

#include <new>
#include <utility>

#include <curl/curl.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "blob/http_client.h"
#include "blob/s3_config.h"

namespace gradmill::blob {
namespace {

constexpr long kLookupTimeoutSeconds = 3;
constexpr std::size_t kLookupBytesMax = std::size_t{1} << 20U;

Error lookup_error(const std::string& cause) {
  return {ErrorCode::kFailed,
          "cannot query SeaweedFS (" + cause +
              "); check the coordinator's --seaweedfs-filer and --seaweedfs-master"};
}

std::size_t append_lookup_body(char* data,
                               std::size_t /*size*/,
                               std::size_t bytes,
                               void* body) try {
  return static_cast<std::string*>(body)->append(data, bytes).size() <= kLookupBytesMax ? bytes : 0;
} catch (const std::bad_alloc&) {
  return 0;  // Aborts the transfer.
}

}  // namespace

SeaweedLocator::SeaweedLocator(const std::string& location,
                               const std::string& filer_url,
                               std::string master_url)
    : objects_url_(filer_url + "/buckets/" + location.substr(kS3Scheme.size()) +
                   (location.ends_with('/') ? "" : "/")),
      master_url_(std::move(master_url)),
      handle_(curl_easy_init(), curl_easy_cleanup) {
  if (handle_ == nullptr) {
    throw std::bad_alloc();
  }
  if (const std::string bundle = find_system_ca_bundle(); !bundle.empty()) {
    curl_easy_setopt(handle_.get(), CURLOPT_CAINFO, bundle.c_str());
  }
}

std::set<std::string> SeaweedLocator::servers_of(const std::string& key) try {
  const nlohmann::json parts = fetch_array(objects_url_ + key + "?metadata=true", "chunks");
  std::map<std::string, std::size_t> parts_held;
  std::set<std::string> servers;
  for (const nlohmann::json& part : parts) {
    const auto volume = part.at("fid").at("volume_id").get<std::uint64_t>();
    for (const std::string& server : servers_of_volume(volume)) {
      if (++parts_held[server] == parts.size()) {
        servers.insert(server);
      }
    }
  }
  return servers;
} catch (const nlohmann::json::exception&) {
  throw lookup_error("unexpected response");
}

const std::set<std::string>& SeaweedLocator::servers_of_volume(std::uint64_t volume) {
  if (!volumes_.contains(volume)) {
    std::set<std::string> servers;
    const std::string url = master_url_ + "/dir/lookup?volumeId=" + std::to_string(volume);
    for (const nlohmann::json& server : fetch_array(url, "locations")) {
      servers.insert(server.at("url").get<std::string>());
    }
    volumes_.emplace(volume, std::move(servers));
  }
  return volumes_.at(volume);
}

nlohmann::json SeaweedLocator::fetch_array(const std::string& url, const char* field) {
  CURL* const handle = handle_.get();
  std::string body;
  curl_easy_setopt(handle, CURLOPT_URL, url.c_str());
  curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle, CURLOPT_TIMEOUT, kLookupTimeoutSeconds);
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, &append_lookup_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &body);
  if (const CURLcode code = curl_easy_perform(handle); code != CURLE_OK) {
    throw lookup_error(curl_easy_strerror(code));
  }
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  if (status == 404) {
    return nlohmann::json::array();
  }
  if (status != 200) {
    throw lookup_error("HTTP status " + std::to_string(status));
  }
  return parse_json(body).value(field, nlohmann::json::array());
}

}  // namespace gradmill::blob
