#include "coordinator/service/file_report.h"

#include <fnmatch.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/number.h"

namespace gradmill::coordinator {
namespace {

std::size_t file_page_size(std::int32_t limit) {
  if (limit < 1 || std::cmp_greater(limit, kFilesPerCallMax)) {
    throw invalid_input("'limit' must be from 1 to " + std::to_string(kFilesPerCallMax));
  }
  return static_cast<std::size_t>(limit);
}

/// Applies the filters of a listing.
class FileFilter {
 public:
  FileFilter(FileStore& store, const wire::ListFilesRequest& request)
      : store_(store), request_(request), placement_(store.placement()) {
    if (request.glob.size() > kFileNameBytesMax) {
      throw invalid_input("a glob can have at most " + std::to_string(kFileNameBytesMax) +
                          " bytes");
    }
  }

  /// Returns a prefix of all matching names, which narrows the scan.
  [[nodiscard]] std::string prefix() const {
    const std::string literal = request_.glob.substr(0, request_.glob.find_first_of("*?[\\"));
    return literal.starts_with(request_.prefix) ? literal : request_.prefix;
  }

  /// The file's name must start with prefix().
  [[nodiscard]] bool accepts(const FileVersion& file) const {
    // A name that contains brackets does not match itself as a pattern.
    return (request_.glob.empty() || request_.glob == file.name ||
            ::fnmatch(request_.glob.c_str(), file.name.c_str(), 0) == 0) &&
           (request_.server.empty() || request_.server == placement_.location ||
            (placement_.servers_of && is_on_server(file)));
  }

 private:
  [[nodiscard]] bool is_on_server(const FileVersion& file) const try {
    return std::ranges::any_of(store_.open(file.ref()).extents, [&](const FileExtent& extent) {
      return placement_.servers_of(extent.chunk).contains(request_.server);
    });
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
    return false;  // The file was deleted during the listing.
  }

  FileStore& store_;
  const wire::ListFilesRequest& request_;
  const ChunkPlacement placement_;
};

}  // namespace

wire::FileInfo report_file(const FileVersion& file) {
  wire::FileInfo report;
  report.name = file.name;
  report.version = file.version;
  report.bytes = static_cast<std::int64_t>(file.bytes);
  report.created = file.created_ms;
  return report;
}

wire::FilePage list_files(FileStore& store, const wire::ListFilesRequest& request) {
  const std::size_t limit = file_page_size(request.limit);
  const FileFilter filter(store, request);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  wire::FilePage page;
  std::string cursor = request.cursor;
  const auto is_at_folder = [&] { return request.folders && cursor.ends_with('/'); };
  bool is_full = false;
  std::vector<FileVersion> batch;
  do {
    // UTF-8 never uses the byte 0xff, so it sorts after all names in a folder.
    batch = store.list(filter.prefix(), is_at_folder() ? cursor + '\xff' : cursor, limit + 1);
    for (const FileVersion& file : batch) {
      if (is_at_folder() && file.name.starts_with(cursor)) {
        continue;
      }
      if (is_full) {
        page.__set_next_cursor(cursor);
        return page;
      }
      cursor = file.name;
      const bool is_match = filter.accepts(file);
      const std::size_t slash = file.name.find('/', request.prefix.size());
      if (is_match && request.folders && slash != std::string::npos) {
        cursor.resize(slash + 1);
        page.folders.push_back(cursor);
      } else if (is_match) {
        page.files.push_back(report_file(file));
      }
      const bool may_be_slow = !is_match || is_at_folder() || !request.server.empty();
      is_full = page.files.size() + page.folders.size() == limit ||
                (may_be_slow && std::chrono::steady_clock::now() > deadline);
    }
  } while (batch.size() > limit);
  return page;
}

wire::FilePage list_file_versions(FileStore& store, const wire::ListFileVersionsRequest& request) {
  check_file_name(request.name);
  const std::size_t limit = file_page_size(request.limit);
  const std::optional<std::int64_t> before =
      request.cursor.empty() ? INT64_MAX : parse_integer<std::int64_t>(request.cursor);
  if (!before) {
    throw invalid_input("invalid 'cursor'; use the next_cursor of the previous page of versions");
  }
  wire::FilePage page;
  for (const FileVersion& file : store.versions(request.name, *before, limit + 1)) {
    page.files.push_back(report_file(file));
  }
  if (page.files.empty() && request.cursor.empty()) {
    throw no_such_file({request.name});
  }
  if (page.files.size() > limit) {
    page.files.pop_back();
    page.__set_next_cursor(std::to_string(page.files.back().version));
  }
  return page;
}

wire::FileLocation locate_file(FileStore& store, const FileRef& file) {
  const FileManifest manifest = store.open(file);
  const ChunkPlacement placement = store.placement();
  wire::FileLocation report;
  report.file = report_file(manifest.info);
  report.backend = placement.backend;
  report.location = placement.location;
  if (!placement.servers_of) {
    return report;
  }
  std::map<std::string, std::uint64_t> bytes_held;
  for (const FileExtent& extent : manifest.extents) {
    const std::set<std::string> servers = placement.servers_of(extent.chunk);
    const auto copies = static_cast<std::int32_t>(servers.size());
    report.__set_copies(report.__isset.copies ? std::min(report.copies, copies) : copies);
    for (const std::string& address : servers) {
      bytes_held[address] += extent.bytes;
    }
  }
  for (const auto& [address, bytes] : bytes_held) {
    wire::FileServer& server = report.servers.emplace_back();
    server.address = address;
    server.bytes = static_cast<std::int64_t>(bytes);
  }
  return report;
}

}  // namespace gradmill::coordinator
