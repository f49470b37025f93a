#include "table/read/source/file_system.h"

#include <algorithm>
#include <filesystem>

#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::table {
namespace {

class LocalFiles final : public FileSystem {
 public:
  [[nodiscard]] bool is_directory(const std::string& path) const override {
    std::error_code failure;
    return std::filesystem::is_directory(path, failure);
  }

  [[nodiscard]] bool is_regular_file(const std::string& path) const override {
    std::error_code failure;
    return std::filesystem::is_regular_file(path, failure);
  }

  [[nodiscard]] std::vector<std::string> list(const std::string& directory) const override try {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
      paths.push_back(entry.path());
    }
    return paths;
  } catch (const std::filesystem::filesystem_error& error) {
    throw unreadable(directory, error);
  }

  [[nodiscard]] std::vector<std::string> list_recursively(
      const std::string& directory) const override try {
    namespace fs = std::filesystem;
    std::vector<std::string> names;
    // Data sets are often assembled from links. A cycle ends with the error ELOOP.
    for (fs::recursive_directory_iterator
             entry(directory, fs::directory_options::follow_directory_symlink),
         end;
         entry != end;
         ++entry) {
      if (entry->path().filename().native().starts_with('.')) {
        entry.disable_recursion_pending();
      } else if (!entry->is_directory()) {
        names.push_back(entry->path().lexically_relative(directory));
      }
    }
    std::ranges::sort(names);
    return names;
  } catch (const std::filesystem::filesystem_error& error) {
    throw unreadable(directory, error);
  }

  [[nodiscard]] ByteInput open(const std::string& path) const override { return ByteInput(path); }

 private:
  static Error unreadable(const std::string& directory, const std::system_error& error) {
    return invalid_input(plain_line(directory) + ": cannot be read: " + error.code().message());
  }
};

}  // namespace

const FileSystem& local_files() {
  static const LocalFiles files;
  return files;
}

}  // namespace gradmill::table
