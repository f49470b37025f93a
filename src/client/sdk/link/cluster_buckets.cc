#include "client/sdk/link/cluster_buckets.h"

#include <utility>

#include "base/checksum.h"
#include "wire/file_convert.h"

namespace gradmill::client {

ObjectPage ClusterBuckets::list(const std::string& url, const std::string& token) {
  const std::lock_guard lock(mutex_);
  const wire::ListObjectsResponse response = link_.call(&Service::listObjects, [&](auto& request) {
    request.url = url;
    request.cursor = token;
  });
  ObjectPage page = {{}, response.next_cursor};
  for (const wire::ObjectVersion& object : response.objects) {
    if (!is_within(page.objects.emplace_back(wire::object_from(object)).url, url)) {
      throw mismatched_response();
    }
  }
  return page;
}

SharedBytes ClusterBuckets::read(const ObjectVersion& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  wire::GetFileChunkResponse response = link_.call(&Service::readObject, [&](auto& request) {
    request.object = wire::to_wire(object);
    request.offset = static_cast<std::int64_t>(offset);
    request.bytes = static_cast<std::int64_t>(bytes);
  });
  if (response.data.size() != bytes ||
      checksum(response.data) != static_cast<std::uint64_t>(response.checksum)) {
    throw Error(ErrorCode::kFailed, "the data was corrupted in transit; try again");
  }
  return share_bytes(std::move(response.data));
}

void ClusterBuckets::write(const std::string& url, std::string_view /*content*/) {
  throw Error(ErrorCode::kNotAllowed, url + ": only a job can write there through the cluster");
}

}  // namespace gradmill::client
