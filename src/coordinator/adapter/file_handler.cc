#include "coordinator/adapter/file_handler.h"

#include <set>

#include "base/checksum.h"
#include "coordinator/service/file_report.h"
#include "wire/file_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

void check_chunk_size(std::uint64_t bytes) {
  if (bytes == 0 || bytes > kFileChunkBytesMax) {
    throw invalid_input("a chunk must have from 1 byte to 4 MiB");
  }
}

std::vector<FileManifest> manifests_from(const std::vector<wire::NewFile>& files) {
  wire::check_file_count(files.size());
  std::vector<FileManifest> manifests;
  std::size_t extents = 0;
  for (const wire::NewFile& file : files) {
    extents += file.extents.size();
    if (extents > kFileExtentsMax) {
      throw invalid_input("a commit can have at most " + std::to_string(kFileExtentsMax) +
                          " extents");
    }
    FileManifest& manifest = manifests.emplace_back();
    manifest.info.name = file.name;
    for (const wire::FileExtent& extent : file.extents) {
      manifest.extents.push_back(
          {wire::blob_from(extent.chunk, "the chunk"),
           wire::unsigned_from<std::uint64_t>(extent.offset, "the extent's offset"),
           wire::unsigned_from<std::uint64_t>(extent.bytes, "the extent's length")});
    }
  }
  return manifests;
}

wire::FileManifest report_manifest(const FileManifest& manifest) {
  wire::FileManifest report;
  report.file = report_file(manifest.info);
  for (const FileExtent& extent : manifest.extents) {
    wire::FileExtent& range = report.extents.emplace_back();
    range.chunk = wire::to_wire(extent.chunk);
    range.offset = static_cast<std::int32_t>(extent.offset);
    range.bytes = static_cast<std::int32_t>(extent.bytes);
  }
  return report;
}

}  // namespace

void FileHandler::putFileChunk(wire::PutFileChunkResponse& response,
                               const wire::PutFileChunkRequest& request) {
  wire::translate([&] {
    check_chunk_size(request.data.size());
    if (checksum(request.data) != static_cast<std::uint64_t>(request.checksum)) {
      throw invalid_input("the chunk does not match its checksum; upload the file again");
    }
    const Blob chunk = make_blob(request.data);
    files_.stage_chunk(chunk);
    response.chunk = wire::to_wire(chunk.ref);
  });
}

void FileHandler::getFileChunk(wire::GetFileChunkResponse& response,
                               const wire::GetFileChunkRequest& request) {
  wire::translate([&] {
    const BlobRef chunk = wire::blob_from(request.chunk, "the chunk");
    check_chunk_size(chunk.bytes);
    response.data = *files_.read_chunk(chunk).bytes;
    response.checksum = static_cast<std::int64_t>(checksum(response.data));
  });
}

void FileHandler::commitFiles(wire::CommitFilesResponse& response,
                              const wire::CommitFilesRequest& request) {
  const FileCommit result = wire::translate([&] {
    return files_.commit(manifests_from(request.files), wire::call_from(request.call_id));
  });
  for (const FileVersion& file : result.added) {
    response.files.push_back(report_file(file));
  }
  for (const Digest& digest : result.missing) {
    response.missing.push_back(wire::to_wire(digest));
  }
  audit_files("commitFiles", result.added);
}

void FileHandler::getFiles(wire::GetFilesResponse& response, const wire::GetFilesRequest& request) {
  wire::translate([&] {
    std::size_t extents = 0;
    for (const FileRef& file : wire::file_refs_from(request.files)) {
      const FileManifest manifest = files_.open(file);
      extents += manifest.extents.size();
      if (extents > kFileExtentsMax) {
        break;
      }
      response.files.push_back(report_manifest(manifest));
    }
  });
}

void FileHandler::listFiles(wire::FilePage& response, const wire::ListFilesRequest& request) {
  response = wire::translate([&] { return list_files(files_, request); });
}

void FileHandler::listFileVersions(wire::FilePage& response,
                                   const wire::ListFileVersionsRequest& request) {
  response = wire::translate([&] { return list_file_versions(files_, request); });
}

void FileHandler::deleteFiles(wire::DeleteFilesResponse& response,
                              const wire::DeleteFilesRequest& request) {
  const std::vector<FileVersion> removed = wire::translate([&] {
    wire::check_file_count(request.names.size());
    std::vector<FileRef> files;
    files.reserve(request.names.size());
    for (const std::string& name : request.names) {
      // With the scheme in front, a name that itself starts with it stays intact.
      files.push_back(parse_file_ref(std::string(kStoreScheme) + name));
    }
    return files_.remove(files, wire::call_from(request.call_id));
  });
  std::set<std::string> names;
  for (const FileVersion& file : removed) {
    names.insert(file.name);
    response.bytes += static_cast<std::int64_t>(file.bytes);
  }
  response.files = std::ssize(names);
  response.versions = std::ssize(removed);
  audit_files("deleteFiles", removed);
}

void FileHandler::locateFile(wire::FileLocation& response, const wire::FileRef& request) {
  response = wire::translate([&] { return locate_file(files_, wire::file_ref_from(request)); });
}

void FileHandler::audit_files(const char* action, const std::vector<FileVersion>& changed) const {
  if (!changed.empty()) {
    const std::size_t others = changed.size() - 1;
    record_change(action,
                  changed.front().ref().text() +
                      (others == 0 ? "" : " and " + std::to_string(others) + " more"));
  }
}

}  // namespace gradmill::coordinator
