#include "pipeline/read/blob_files.h"

#include <algorithm>

#include "base/plain_text.h"
#include "protocol/file_name.h"

namespace gradmill::pipeline {
namespace {

class ExtentSource final : public table::ByteSource {
 public:
  ExtentSource(FileContent content, BlobLoader load)
      : content_(std::move(content)), reader_(std::move(load)) {}

  [[nodiscard]] std::size_t read(std::span<char> buffer) override {
    while (unread_.empty() && next_ < content_.size()) {
      unread_ = reader_.view(content_[next_++]);
    }
    const std::size_t count = unread_.copy(buffer.data(), buffer.size());
    unread_.remove_prefix(count);
    return count;
  }

 private:
  const FileContent content_;
  ExtentReader reader_;
  std::size_t next_ = 0;
  std::string_view unread_;
};

/// Returns whether `path` is store:NAME@VERSION, which is no entry of its directory.
bool is_pinned_version(const std::string& path) {
  const std::size_t at = path.find_last_not_of("0123456789");
  return path.starts_with(kStoreScheme) && at + 1 < path.size() && path[at] == '@';
}

}  // namespace

bool BlobFiles::is_directory(const std::string& path) const {
  const auto first = files_.lower_bound(path + '/');
  return first != files_.end() && first->first.starts_with(path + '/');
}

std::vector<std::string> BlobFiles::list(const std::string& directory) const {
  std::vector<std::string> paths = list_recursively(directory);
  for (std::string& path : paths) {
    path.resize(std::min(path.size(), path.find('/')));
    path.insert(0, directory + '/');
  }
  std::ranges::sort(paths);
  paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
  return paths;
}

std::vector<std::string> BlobFiles::list_recursively(const std::string& directory) const {
  const std::string prefix = directory + '/';
  std::vector<std::string> names;
  for (auto file = files_.lower_bound(prefix);
       file != files_.end() && file->first.starts_with(prefix);
       ++file) {
    if (!is_pinned_version(file->first)) {
      names.push_back(file->first.substr(prefix.size()));
    }
  }
  return names;
}

table::ByteInput BlobFiles::open(const std::string& path) const {
  if (!files_.contains(path)) {
    throw invalid_input(plain_line(path) + ": is not among the job's files");
  }
  return {std::make_unique<ExtentSource>(files_.at(path), load_), path, bytes_max_};
}

}  // namespace gradmill::pipeline
