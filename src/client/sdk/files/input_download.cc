#include "client/sdk/files/input_download.h"

#include <set>

#include "blob/s3_buckets.h"
#include "client/sdk/link/cluster_buckets.h"
#include "pipeline/read/item_set.h"
#include "table/read/array_table.h"
#include "table/read/partitions.h"
#include "table/read/read_table.h"
#include "table/read/source/lakehouse.h"

namespace gradmill::client {
namespace {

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
    if (input.name.contains("idx3")) {  // IDX images have a separate label file.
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
  const auto paths_of = [](const std::vector<FileDownload>& downloads) {
    std::vector<std::string> paths;
    paths.reserve(downloads.size());
    for (const FileDownload& download : downloads) {
      paths.push_back(std::string(kStoreScheme) + download.file.name);
    }
    return paths;
  };
  table::refuse_lakehouse(
      std::string(kStoreScheme) + input.name, paths_of(files), [&](const std::string& log) {
        return paths_of(
            directory_downloads(link, {.prefix = log.substr(kStoreScheme.size()) + '/'}, ""));
      });
  std::erase_if(files, [&](const FileDownload& file) {
    return pipeline::is_hidden_path(file.file.name.substr(input.name.size() + 1));
  });
  if (files.empty()) {
    throw Error(ErrorCode::kNotFound,
                std::string(kStoreScheme) + input.text() +
                    " is neither a file nor a directory of files; see gradmill file ls");
  }
  return files;
}

}  // namespace

InputCopy download_input(CoordinatorClient& link,
                         const std::string& reference,
                         const std::filesystem::path& directory,
                         const pipeline::UrlCopyOptions& options,
                         bool has_cluster) {
  if (pipeline::is_url(reference)) {
    blob::S3Buckets own;
    ClusterBuckets of_cluster(link);
    const bool is_relayed = is_s3_url(reference) && has_cluster && !own.has_credentials();
    return {
        pipeline::url_label(reference),
        pipeline::copy_url(
            reference, is_relayed ? static_cast<Buckets&>(of_cluster) : own, directory, options),
        {}};
  }
  const FileRef source = resolve_input(link, reference);
  const std::string path = pipeline::staged_path(directory, source.name);
  return {std::string(kStoreScheme) + source.text(),
          path,
          download_files(link, input_downloads(link, source, path), options.on_progress)};
}

void drop_unread_files(std::vector<FileRef>& files,
                       const std::string& source,
                       const std::string& copy,
                       const ServedModel& model,
                       const pipeline::PredictionInput& input) {
  if (!table::local_files().is_directory(copy)) {
    return;
  }
  std::set<std::string> read;
  if (model.backbone && model.backbone->input == InputKind::kImage) {
    for (const pipeline::Item& image : input.items) {
      read.insert(image.name);
    }
  } else {
    for (const std::string& path : table::list_table_files(copy)) {
      read.insert(source + path.substr(copy.size()));
      if (const auto labels = table::find_label_file(path, table::local_files())) {
        read.insert(source + labels->substr(copy.size()));
      }
    }
  }
  std::erase_if(files, [&](const FileRef& file) {
    const std::string path = std::string(kStoreScheme) + file.name;
    return path.starts_with(source + '/') && !read.contains(path);
  });
}

}  // namespace gradmill::client
