#include "client/sdk/files/catalog.h"

#include <algorithm>
#include <utility>

namespace gradmill::client {
namespace {

template <class ListRequest>
std::vector<wire::FileInfo> fetch_file_pages(CoordinatorClient& link,
                                             Method<wire::FilePage, ListRequest> method,
                                             ListRequest request,
                                             std::size_t limit) {
  std::vector<wire::FileInfo> files;
  for (bool more = true; more && files.size() < limit;) {
    request.limit = static_cast<std::int32_t>(std::min(limit - files.size(), kFilesPerCallMax));
    wire::FilePage page = link.call(method, [&](ListRequest& next) { next = request; });
    for (wire::FileInfo& file : page.files) {
      check_file_name(file.name);
      files.push_back(std::move(file));
    }
    more = page.__isset.next_cursor;
    request.cursor = page.next_cursor;
  }
  return files;
}

}  // namespace

std::vector<wire::FileInfo> list_files(CoordinatorClient& link, const FileFilter& filter) {
  wire::ListFilesRequest request;
  request.prefix = filter.prefix;
  request.glob = filter.glob;
  request.server = filter.server;
  return fetch_file_pages(link, &Service::listFiles, request, SIZE_MAX);
}

std::vector<wire::FileInfo> list_file_versions(CoordinatorClient& link,
                                               const std::string& name,
                                               std::size_t limit) try {
  wire::ListFileVersionsRequest request;
  request.name = name;
  return fetch_file_pages(link, &Service::listFileVersions, request, limit);
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return {};
}

wire::DeleteFilesResponse delete_files(CoordinatorClient& link,
                                       std::span<const std::string> names) {
  wire::DeleteFilesResponse total;
  while (!names.empty()) {
    const auto batch = names.first(std::min(names.size(), kFilesPerCallMax));
    const wire::DeleteFilesResponse deleted = link.call(&Service::deleteFiles, [&](auto& request) {
      request.names.assign(batch.begin(), batch.end());
    });
    total.files += deleted.files;
    total.versions += deleted.versions;
    total.bytes += deleted.bytes;
    names = names.subspan(batch.size());
  }
  return total;
}

}  // namespace gradmill::client
