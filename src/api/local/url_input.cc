#include "api/local/url_input.h"

#include <algorithm>
#include <fstream>
#include <mutex>
#include <vector>

#include "base/concurrently.h"
#include "base/durable_file.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "base/stop.h"
#include "blob/s3_buckets.h"
#include "blob/url_transfers.h"
#include "pipeline/read/image_files.h"
#include "protocol/file_name.h"
#include "table/read/partitions.h"
#include "table/read/source/lakehouse.h"

namespace gradmill::pipeline {
namespace {

using CopySink = std::function<void(std::string_view)>;

/// Creates a file with the bytes that `produce` writes.
void write_copy(const std::filesystem::path& path,
                const std::function<void(const CopySink&)>& produce) {
  std::error_code ignored;  // Writing reports it.
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file(path, std::ios::binary);
  const auto check = [&] {
    if (!file) {
      throw Error(ErrorCode::kFailed,
                  "cannot write a temporary copy of " + plain_line(path.filename().string()) +
                      "; set TMPDIR to a disk with enough space");
    }
  };
  produce([&](std::string_view bytes) {
    file << bytes;
    check();
  });
  file.close();
  check();
}

void copy_objects(const std::string& url,
                  Buckets& buckets,
                  const std::string& copy,
                  const UrlCopyOptions& options) {
  constexpr std::size_t kConcurrentObjects = 8;
  const std::size_t root = without_final_slash(url).size();
  std::vector<ObjectVersion> objects = table::list_input_objects(buckets, url, options.stop);
  std::erase_if(objects, [&](const ObjectVersion& object) {
    return object.url.size() > root && (is_hidden_path(object.url.substr(root + 1)) ||
                                        object.url.find("/_temporary/", root) != std::string::npos);
  });
  require_input(!objects.empty(), plain_line(url) + ": has only hidden objects; check the name");
  std::uint64_t total = 0;
  for (const ObjectVersion& object : objects) {
    static_cast<void>(S3Url::parse(object.url));  // A key with '..' would leave the directory.
    total += object.bytes;
  }
  std::mutex mutex;  // Guards `done`.
  std::uint64_t done = 0;
  call_concurrently(objects.size(), kConcurrentObjects, [&](std::size_t n) {
    const ObjectVersion& object = objects[n];
    write_copy(copy + object.url.substr(root), [&](const CopySink& write) {
      for (std::uint64_t offset = 0; offset < object.bytes; offset += kFileChunkBytesMax) {
        throw_if_stopped(options.stop);
        const std::uint64_t bytes = std::min(kFileChunkBytesMax, object.bytes - offset);
        write(*buckets.read(object, offset, bytes));
        if (const std::lock_guard lock(mutex); options.on_progress) {
          options.on_progress(done += bytes, total);
        }
      }
    });
  });
}

}  // namespace

std::string url_label(const std::string& url) {
  return without_final_slash(is_web_url(url) ? blob::printable_url(url) : url);
}

std::filesystem::path staged_path(const std::filesystem::path& directory, const std::string& name) {
  const std::filesystem::path parent = directory / table::partition_directories(name);
  std::error_code failure;  // Writing the file reports it.
  std::filesystem::create_directories(parent, failure);
  return parent / std::filesystem::path(name).filename();
}

std::string copy_url(const std::string& url,
                     Buckets& buckets,
                     const std::filesystem::path& directory,
                     const UrlCopyOptions& options) {
  if (is_s3_url(url)) {
    static_cast<void>(S3Url::parse(url));
    const std::string copy = staged_path(directory, url_label(url));
    copy_objects(url, buckets, copy, options);
    return copy;
  }
  const std::string name = std::filesystem::path(url_label(url)).filename();
  const std::string copy =
      directory / (name.find_first_not_of('.') == std::string::npos ? "data" : name);
  write_copy(copy, [&](const CopySink& write) { blob::download_url(url, write, options.stop); });
  return copy;
}

void write_file_or_object(const std::string& path,
                          const std::function<void(const std::string& local)>& write) {
  if (!is_s3_url(path)) {
    return write(path);
  }
  const StagingDirectory staging;
  const std::string local = staged_path(staging.path(), without_final_slash(path));
  write(local);
  blob::S3Buckets().write(without_final_slash(path), read_file(local, SIZE_MAX));
}

LocalInput::LocalInput(const std::string& path, const std::stop_token& stop) : path_(path) {
  if (is_url(path)) {
    blob::S3Buckets buckets;
    path_ = copy_url(path, buckets, staging_.emplace().path(), {stop});
  }
}

}  // namespace gradmill::pipeline
