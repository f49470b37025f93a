#include "client/sdk/files/download.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>

#include "base/checksum.h"
#include "client/sdk/files/chunk_plan.h"
#include "client/sdk/files/local_file.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// A chunk and the places that its bytes are copied to.
struct NeededChunk {
  BlobRef ref;
  std::vector<Segment> segments;
};

/// Returns the distinct chunks in order of first use, so that files are written sequentially.
std::vector<NeededChunk> needed_chunks(const std::vector<wire::FileManifest>& manifests) {
  std::vector<NeededChunk> chunks;
  std::map<BlobRef, std::size_t> indices;
  for (std::size_t file = 0; file < manifests.size(); ++file) {
    std::uint64_t file_offset = 0;
    for (const wire::FileExtent& extent : manifests[file].extents) {
      const BlobRef ref = wire::blob_from(extent.chunk, "a file's chunk");
      const auto offset = wire::unsigned_from<std::size_t>(extent.offset, "an extent's offset");
      const auto bytes = wire::unsigned_from<std::size_t>(extent.bytes, "an extent's size");
      if (offset + bytes > ref.bytes) {
        throw mismatched_response();
      }
      const std::size_t chunk = indices.try_emplace(ref, chunks.size()).first->second;
      if (chunk == chunks.size()) {
        chunks.push_back({ref, {}});
      }
      chunks[chunk].segments.push_back({file, file_offset, chunk, offset, bytes});
      file_offset += bytes;
    }
  }
  return chunks;
}

/// Fetches and verifies a chunk. Errors name `file`, which the coordinator does not know.
std::string fetch_chunk(CoordinatorClient& link, const BlobRef& chunk, const FileRef& file) try {
  wire::GetFileChunkResponse response = link.call(
      &Service::getFileChunk, [&](auto& request) { request.chunk = wire::to_wire(chunk); });
  if (response.data.size() != chunk.bytes ||
      checksum(response.data) != static_cast<std::uint64_t>(response.checksum)) {
    throw Error(ErrorCode::kFailed, "the data was corrupted in transit; try again");
  }
  return std::move(response.data);
} catch (const Error& error) {
  throw Error(error.code(), file.text() + ": " + error.what());
}

}  // namespace

std::vector<wire::FileManifest> fetch_manifests(CoordinatorClient& link,
                                                const std::vector<FileDownload>& files) {
  std::vector<wire::FileManifest> manifests;
  while (manifests.size() < files.size()) {
    const std::size_t count = std::min(files.size() - manifests.size(), kFilesPerCallMax);
    wire::GetFilesResponse response = link.call(&Service::getFiles, [&](auto& request) {
      for (const FileDownload& download : std::span(files).subspan(manifests.size(), count)) {
        request.files.emplace_back().name = download.file.name;
        request.files.back().version = download.file.version;
      }
    });
    if (response.files.empty() || response.files.size() > count) {
      throw mismatched_response();
    }
    std::move(response.files.begin(), response.files.end(), std::back_inserter(manifests));
  }
  return manifests;
}

std::vector<FileDownload> directory_downloads(CoordinatorClient& link,
                                              const FileFilter& filter,
                                              const std::filesystem::path& directory) {
  std::vector<FileDownload> downloads;
  for (const wire::FileInfo& file : list_files(link, filter)) {
    if (!file.name.starts_with(filter.prefix)) {
      throw mismatched_response();
    }
    downloads.push_back(
        {{file.name, file.version}, directory / file.name.substr(filter.prefix.size())});
  }
  return downloads;
}

std::vector<wire::FileInfo> download_files(CoordinatorClient& link,
                                           const std::vector<FileDownload>& files,
                                           const TransferCallback& on_progress) {
  const std::vector<wire::FileManifest> manifests = fetch_manifests(link, files);
  const std::vector<NeededChunk> chunks = needed_chunks(manifests);
  std::deque<PartialFile> targets;
  std::vector<wire::FileInfo> versions;
  std::uint64_t total_bytes = 0;
  for (std::size_t n = 0; n < files.size(); ++n) {
    targets.emplace_back(files[n].path);
    versions.push_back(manifests[n].file);
    total_bytes += static_cast<std::uint64_t>(versions.back().bytes);
  }
  TransferProgress progress(total_bytes, on_progress);
  link.parallel_for(chunks.size(), [&](CoordinatorClient& connection, std::size_t n) {
    const std::vector<Segment>& segments = chunks[n].segments;
    const std::string data = fetch_chunk(connection, chunks[n].ref, files[segments[0].file].file);
    for (const Segment& segment : segments) {
      targets[segment.file].write(segment.file_offset,
                                  {data.data() + segment.chunk_offset, segment.bytes});
      progress.add(segment.bytes);
    }
  });
  for (PartialFile& target : targets) {
    target.commit();
  }
  return versions;
}

}  // namespace gradmill::client
