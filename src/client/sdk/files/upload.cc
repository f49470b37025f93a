#include "client/sdk/files/upload.h"

#include <algorithm>
#include <filesystem>
#include <numeric>
#include <set>
#include <utility>

#include "base/checksum.h"
#include "client/sdk/files/chunk_plan.h"
#include "client/sdk/files/local_file.h"
#include "protocol/file_name.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

constexpr int kCommitAttempts = 3;

BlobRef put_file_chunk(CoordinatorClient& connection, std::string data) {
  const wire::PutFileChunkResponse response =
      connection.call(&Service::putFileChunk, [&](auto& request) {
        request.checksum = static_cast<std::int64_t>(checksum(data));
        request.data = std::move(data);
      });
  return wire::blob_from(response.chunk, "the stored chunk");
}

class Uploader {
 public:
  Uploader(CoordinatorClient& link, const std::vector<FileUpload>& files)
      : link_(link), files_(files) {
    std::vector<std::uint64_t> sizes;
    for (const FileUpload& file : files) {
      check_file_name(file.name);
      sizes.push_back(sources_.emplace_back(file.path).size());
      if (sizes.back() > kFileExtentsMax * kFileChunkBytesMax) {
        throw invalid_input(file.path + ": exceeds the limit of 256 GiB; split the file");
      }
    }
    total_bytes_ = std::reduce(sizes.begin(), sizes.end());
    plan_ = plan_chunks(sizes, kFileChunkBytesMax);
    chunks_.resize(plan_.by_chunk.size());
  }

  std::vector<wire::FileInfo> run(const TransferCallback& on_progress) {
    TransferProgress progress(total_bytes_, on_progress);
    link_.parallel_for(chunks_.size(), [&](CoordinatorClient& connection, std::size_t chunk) {
      chunks_[chunk] = send(connection, chunk);
      progress.add(chunks_[chunk].bytes);
    });
    std::vector<wire::FileInfo> versions;
    for (std::size_t first = 0; first < files_.size();) {
      const wire::CommitFilesRequest batch = batch_from(first);
      const std::vector<wire::FileInfo> added = commit(batch);
      if (added.size() != batch.files.size()) {
        throw mismatched_response();
      }
      versions.insert(versions.end(), added.begin(), added.end());
      first += added.size();
    }
    return versions;
  }

 private:
  BlobRef send(CoordinatorClient& connection, std::size_t chunk) const {
    const std::vector<Segment>& segments = plan_.by_chunk[chunk];
    std::string data(segments.back().chunk_offset + segments.back().bytes, '\0');
    for (const Segment& segment : segments) {
      sources_[segment.file].read(segment.file_offset,
                                  {data.data() + segment.chunk_offset, segment.bytes});
    }
    return put_file_chunk(connection, std::move(data));
  }

  /// Describes as many files as one call allows, starting with the file `first`.
  [[nodiscard]] wire::CommitFilesRequest batch_from(std::size_t first) const {
    wire::CommitFilesRequest batch;
    batch.call_id = random_id(32);
    std::size_t extents = 0;
    for (std::size_t n = first; n < std::min(files_.size(), first + kFilesPerCallMax); ++n) {
      extents += plan_.by_file[n].size();
      if (extents > kFileExtentsMax) {
        break;
      }
      wire::NewFile& file = batch.files.emplace_back();
      file.name = files_[n].name;
      for (const Segment& segment : plan_.by_file[n]) {
        wire::FileExtent& extent = file.extents.emplace_back();
        extent.chunk = wire::to_wire(chunks_[segment.chunk]);
        extent.offset = static_cast<std::int32_t>(segment.chunk_offset);
        extent.bytes = static_cast<std::int32_t>(segment.bytes);
      }
    }
    return batch;
  }

  /// Commits a batch, first replacing any chunks that garbage collection has removed.
  std::vector<wire::FileInfo> commit(const wire::CommitFilesRequest& batch) {
    for (int attempt = 1;; ++attempt) {
      const wire::CommitFilesResponse response =
          link_.call(&Service::commitFiles, [&](auto& request) { request = batch; });
      if (response.missing.empty()) {
        return response.files;
      }
      if (attempt == kCommitAttempts) {
        throw Error(ErrorCode::kFailed,
                    "the uploaded data expired before it could be committed; upload less at once");
      }
      const std::set<std::string> missing(response.missing.begin(), response.missing.end());
      link_.parallel_for(chunks_.size(), [&](CoordinatorClient& connection, std::size_t chunk) {
        if (missing.contains(wire::to_wire(chunks_[chunk].digest))) {
          send(connection, chunk);
        }
      });
    }
  }

  CoordinatorClient& link_;
  const std::vector<FileUpload>& files_;
  std::vector<SourceFile> sources_;
  std::uint64_t total_bytes_ = 0;
  ChunkPlan plan_;
  std::vector<BlobRef> chunks_;
};

}  // namespace

std::vector<FileUpload> directory_uploads(const std::string& directory, const std::string& prefix) {
  std::vector<FileUpload> files;
  std::filesystem::path current = directory;
  try {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
      current = entry.path();
      // A link to a directory is listed too, so that the upload rejects it instead of skipping it.
      if (entry.is_symlink() || !entry.is_directory()) {
        files.push_back({current, prefix + '/' + current.lexically_relative(directory).string()});
      }
    }
  } catch (const std::filesystem::filesystem_error& error) {
    throw invalid_input(current.string() + ": cannot be read: " + error.code().message());
  }
  if (files.empty()) {
    throw invalid_input(directory + ": contains no files");
  }
  std::ranges::sort(files, {}, &FileUpload::name);
  return files;
}

std::vector<wire::FileInfo> upload_files(CoordinatorClient& link,
                                         const std::vector<FileUpload>& files,
                                         const TransferCallback& on_progress) {
  return Uploader(link, files).run(on_progress);
}

}  // namespace gradmill::client
