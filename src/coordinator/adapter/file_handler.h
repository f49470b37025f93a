// The file store's calls of CoordinatorService.
#pragma once

#include <string>

#include <wire/CoordinatorService.h>

#include "coordinator/ports/file_store.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/files.thrift documents the calls.
class FileHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `files` must outlive this object.
  explicit FileHandler(FileStore& files) : files_(files) {}

  void putFileChunk(wire::PutFileChunkResponse& response,
                    const wire::PutFileChunkRequest& request) final;
  void getFileChunk(wire::GetFileChunkResponse& response,
                    const wire::GetFileChunkRequest& request) final;
  void commitFiles(wire::CommitFilesResponse& response,
                   const wire::CommitFilesRequest& request) final;
  void getFiles(wire::GetFilesResponse& response, const wire::GetFilesRequest& request) final;
  void listFiles(wire::FilePage& response, const wire::ListFilesRequest& request) final;
  void listFileVersions(wire::FilePage& response,
                        const wire::ListFileVersionsRequest& request) final;
  void deleteFiles(wire::DeleteFilesResponse& response,
                   const wire::DeleteFilesRequest& request) final;
  void locateFile(wire::FileLocation& response, const wire::FileRef& request) final;

 private:
  /// Adds a successful change to the audit log.
  virtual void record_change(const char* action, const std::string& subject) const = 0;
  void audit_files(const char* action, const std::vector<FileVersion>& changed) const;

  FileStore& files_;
};

}  // namespace gradmill::coordinator
