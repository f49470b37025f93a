#include "client/commands/staging.h"

#include <algorithm>
#include <deque>
#include <filesystem>

#include "base/durable_file.h"
#include "client/files/download.h"
#include "client/files/local_file.h"
#include "client/files/upload.h"
#include "client/report/transfer_bar.h"
#include "client/request/store_path.h"
#include "engine/read/item_set.h"
#include "model/exchange/model_format.h"
#include "table/read/array_table.h"
#include "table/read/partitions.h"

namespace gradmill::client {
namespace {

std::string store_path_of(const FileRef& file) { return std::string(kStoreScheme) + file.text(); }

/// The copy keeps its base name, which determines file formats and default model names, and
/// its partition directories, which hold values.
std::filesystem::path staged_path(const StagingDirectory& staging, const std::string& name) {
  const std::filesystem::path directory = staging.path() / table::partition_directories(name);
  std::error_code failure;  // Writing the file reports it.
  std::filesystem::create_directories(directory, failure);
  return directory / std::filesystem::path(name).filename();
}

/// Pins the version of a stored file. The version of a directory stays 0.
FileRef resolve_input(CoordinatorClient& link, const std::string& path) {
  FileRef file = parse_store_path(path);
  if (file.version == 0 && !path.ends_with('/')) {
    const std::vector<wire::FileInfo> newest = list_file_versions(link, file.name, 1);
    file.version = newest.empty() ? 0 : newest.front().version;
  }
  return file;
}

std::vector<FileDownload> input_downloads(CoordinatorClient& link,
                                          const FileRef& input,
                                          const std::filesystem::path& local) {
  if (input.version != 0) {
    if (input.name.find("idx3") != std::string::npos) {  // IDX images have a separate label file.
      for (const std::string& name : table::label_file_paths(input.name)) {
        if (const auto newest = list_file_versions(link, name, 1); !newest.empty()) {
          return {{input, local},
                  {{name, newest.front().version},
                   local.parent_path() / std::filesystem::path(name).filename()}};
        }
      }
    }
    return {{input, local}};
  }
  std::vector<FileDownload> files = directory_downloads(link, {.prefix = input.name + '/'}, local);
  std::erase_if(files, [&](const FileDownload& file) {
    return engine::is_hidden_path(file.file.name.substr(input.name.size() + 1));
  });
  if (files.empty()) {
    throw Error(ErrorCode::kNotFound,
                store_path_of(input) + " is neither a file nor a directory of files; see " +
                    program_name() + " file ls");
  }
  return files;
}

}  // namespace

void with_staged_inputs(const std::vector<std::string*>& paths,
                        CoordinatorClient& link,
                        const Console& console,
                        const StagedCommand& command) {
  std::deque<StagingDirectory> staging;  // One for each path, because base names may be equal.
  std::vector<FileRef> inputs;
  Console labelled = console;
  for (std::string* const path : paths) {
    if (!is_store_path(*path)) {
      continue;
    }
    const FileRef input = resolve_input(link, *path);
    *path = staged_path(staging.emplace_back(), input.name);
    labelled.path_labels.emplace_back(*path, store_path_of(input));
    TransferBar bar(console, "downloading");
    for (const wire::FileInfo& file :
         download_files(link, input_downloads(link, input, *path), std::ref(bar))) {
      // Images, and whatever else lies in class folders, are too many to record with a job.
      const bool is_nested = file.name.find('/', input.name.size() + 1) != std::string::npos;
      if (is_nested ? engine::is_text_table_name(file.name) : !engine::is_image_name(file.name)) {
        inputs.push_back({file.name, file.version});
      }
    }
  }
  try {
    command(labelled, inputs);
  } catch (const Error& error) {
    throw Error(error.code(), labelled.label_paths(error.what()));
  }
}

std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        const std::function<void(const std::string& local)>& write) {
  if (!is_store_path(path)) {
    write(path);
    return path;
  }
  const std::string name = parse_store_destination(path);
  const StagingDirectory staging;
  const FileUpload upload = {staged_path(staging, name), name};
  write(upload.path);
  TransferBar bar(console, "uploading");
  return store_path_of({name, upload_files(link, {upload}, std::ref(bar)).front().version});
}

std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        std::string_view content) {
  return save_output(path, link, console, [&](const std::string& local) {
    write_file_durably(local, {&content, 1});
  });
}

std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        const formats::ModelFile& model) {
  return save_output(path, link, console, [&](const std::string& local) {
    exchange::write_model_file(local, model);
  });
}

}  // namespace gradmill::client
