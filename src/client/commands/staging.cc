#include "client/commands/staging.h"

#include <algorithm>
#include <deque>
#include <filesystem>

#include "base/durable_file.h"
#include "base/staging_directory.h"
#include "base/stop.h"
#include "client/report/transfer_bar.h"
#include "client/request/store_path.h"
#include "client/sdk/files/input_download.h"
#include "client/sdk/files/local_file.h"
#include "client/sdk/files/upload.h"
#include "model/exchange/model_format.h"

namespace gradmill::client {
namespace {

std::string store_path_of(const FileRef& file) { return std::string(kStoreScheme) + file.text(); }

}  // namespace

void with_staged_inputs(const std::vector<std::string*>& paths,
                        CoordinatorClient& link,
                        const Console& console,
                        const StagedCommand& command,
                        bool has_cluster) {
  std::deque<StagingDirectory> staging;  // One for each path, because base names may be equal.
  std::vector<FileRef> inputs;
  Console labelled = console;
  for (std::string* const path : paths) {
    if (!is_remote_input(*path)) {
      continue;
    }
    TransferBar bar(console, "downloading");
    const auto [input, copy, files] = download_input(
        link, *path, staging.emplace_back().path(), {console.stop, std::ref(bar)}, has_cluster);
    *path = copy;
    labelled.path_labels.emplace_back(copy, input);
    for (const wire::FileInfo& file : files) {
      inputs.push_back({file.name, file.version});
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
    pipeline::write_file_or_object(path, write);
    return path;
  }
  const std::string name = parse_store_destination(path);
  const StagingDirectory staging;
  const FileUpload upload = {pipeline::staged_path(staging.path(), name), name};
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
                        const Spool& content) {
  return save_output(path, link, console, [&](const std::string& local) {
    produce_file_durably(local, [&](const PartWriter& write) {
      content.replay([&](std::string_view part) {
        throw_if_stopped(console.stop);
        write(part);
      });
    });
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
