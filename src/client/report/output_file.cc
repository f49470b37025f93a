#include "client/report/output_file.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "base/durable_file.h"
#include "base/error.h"
#include "table/array_table.h"
#include "table/read_table.h"

namespace gradmill::client {
namespace {

/// Why no file can be put there; empty: it can.
std::string fault_of(const std::string& path) {
  std::error_code none;
  const std::filesystem::file_status there = std::filesystem::status(path, none);
  if (std::filesystem::is_directory(there)) {
    return "it is a folder";
  }
  if (std::filesystem::exists(there) &&
      !std::filesystem::is_regular_file(
          std::filesystem::symlink_status(without_links(path), none))) {
    return fault_of_writing(path);  // Which tells a link of another user from what is no file.
  }
  if (std::filesystem::exists(there) && ::access(path.c_str(), W_OK) != 0) {
    return "it is write-protected";
  }
  // Of a link, the folder of what it stands for.
  const std::filesystem::path folder = std::filesystem::path(without_links(path)).parent_path();
  const std::string where = folder.empty() ? "." : folder.string();
  if (::access(where.c_str(), W_OK) == 0) {
    return fault_of_writing(path);
  }
  return std::filesystem::is_directory(where, none) ? "no permission" : "there is no such folder";
}

}  // namespace

void check_writable(const std::string& option, const std::string& path) {
  if (path.empty()) {
    return;
  }
  const std::string fault = fault_of(path);
  if (!fault.empty()) {
    throw invalid_input(option + ": '" + path + "' cannot be written: " + fault);
  }
}

std::ostringstream text_of_file() {
  std::ostringstream text;
  text.exceptions(std::ios::badbit);
  return text;
}

bool is_same_file(const std::string& one, const std::string& other) {
  if (one.empty() || other.empty()) {
    return false;
  }
  std::error_code none;
  // Neither need be there yet, also where a link leads to it. A plain name that is not there is
  // canonical as it is, so that it needs its folder first.
  const auto place_of = [&](const std::string& path) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(without_links(path), none),
                                             none);
  };
  return std::filesystem::equivalent(one, other, none) || place_of(one) == place_of(other);
}

void check_is_another(const std::string& option,
                      const std::string& path,
                      const std::string& other,
                      const std::string& what) {
  if (is_same_file(path, other)) {
    throw invalid_input(option + ": '" + path + "' is " + what + "; write to another file");
  }
}

void check_is_no_part_of(const std::string& option,
                         const std::string& path,
                         const std::string& table) {
  for (const std::string& file : table::files_of(table)) {
    check_is_another(option, path, file == "-" ? "/dev/stdin" : file, "a file of the data");
    check_is_another(option, path, table::labels_file_of(file).value_or(""), "a file of the data");
    if (std::error_code none; std::filesystem::exists(file + ".gz", none)) {
      check_is_another(option, path, file + ".gz", "a packed copy of the data");
    }
  }
}

}  // namespace gradmill::client
