#include "client/report/output_file.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "base/durable_file.h"
#include "base/error.h"
#include "blob/s3_buckets.h"
#include "client/request/store_path.h"
#include "protocol/output_place.h"
#include "table/read/array_table.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

/// Returns the reason why `path` cannot be written, or an empty string if it can.
std::string unwritable_reason(const std::string& path) {
  std::error_code none;
  const std::filesystem::file_status there = std::filesystem::status(path, none);
  if (std::filesystem::is_directory(there)) {
    return "it is a directory";
  }
  if (std::filesystem::exists(there) &&
      !std::filesystem::is_regular_file(
          std::filesystem::symlink_status(without_links(path), none))) {
    return fault_of_writing(path);  // Either another user's symlink or a special file.
  }
  if (std::filesystem::exists(there) && ::access(path.c_str(), W_OK) != 0) {
    return "it is write-protected";
  }
  // For a symlink, it is the target's directory that must be writable.
  const std::filesystem::path directory = std::filesystem::path(without_links(path)).parent_path();
  const std::string where = directory.empty() ? "." : directory.string();
  if (::access(where.c_str(), W_OK) == 0) {
    return fault_of_writing(path);
  }
  return std::filesystem::is_directory(where, none) ? "permission denied" : "no such directory";
}

}  // namespace

void check_writable(const std::string& option, const std::string& path) {
  if (path.empty()) {
    return;
  }
  if (is_store_path(path)) {
    static_cast<void>(parse_store_destination(path));
    return;
  }
  if (is_web_url(path)) {
    throw invalid_input(
        option + ": a web address cannot be written; use a file, store:NAME or s3://BUCKET/KEY");
  }
  if (is_s3_url(path)) {
    blob::S3Buckets buckets;
    static_cast<void>(S3Url::parse(path));
    require_input(buckets.has_credentials(),
                  option + ": writing to " + path +
                      " requires AWS credentials; set AWS_PROFILE or the AWS_* variables, or let a "
                      "job write predictions with job submit predict");
    check_empty_prefix(buckets, path);
    return;
  }
  const std::string fault = unwritable_reason(path);
  if (!fault.empty()) {
    throw invalid_input(option + ": '" + path + "' cannot be written: " + fault);
  }
}

bool is_same_file(const std::string& file, const std::string& other) {
  if (file.empty() || other.empty()) {
    return false;
  }
  std::error_code none;
  // The files, or symlink targets, may not exist yet. weakly_canonical() leaves a nonexistent
  // relative path unchanged, so make the path absolute first.
  const auto place_of = [&](const std::string& path) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(without_links(path), none),
                                             none);
  };
  return std::filesystem::equivalent(file, other, none) || place_of(file) == place_of(other);
}

void check_distinct_file(const std::string& option,
                         const std::string& path,
                         const std::string& other,
                         const std::string& what) {
  if (is_same_file(path, other)) {
    throw invalid_input(option + ": '" + path + "' is " + what + "; write to another file");
  }
}

void check_outside_directory(const std::string& path, const std::string& input) {
  std::error_code none;
  const bool is_report = path.ends_with(".html");  // No command reads it as input.
  if (!names_file(path) || is_remote_output(path) || is_report ||
      !std::filesystem::is_directory(input, none)) {
    return;
  }
  for (const std::string& file : {path, without_links(path)}) {
    const std::filesystem::path parent = std::filesystem::absolute(file, none).parent_path();
    if (is_within(std::filesystem::weakly_canonical(parent, none).native(),
                  std::filesystem::canonical(input, none).native())) {
      throw output_in_input_directory(path, input);
    }
  }
}

void check_not_input_file(const std::string& option,
                          const std::string& path,
                          const std::string& table) {
  for (const std::string& file : table::list_table_files(table)) {
    check_distinct_file(option, path, file == "-" ? "/dev/stdin" : file, "an input file");
    check_distinct_file(option,
                        path,
                        table::find_label_file(file, table::local_files()).value_or(""),
                        "an input file");
    if (std::error_code none; std::filesystem::exists(file + ".gz", none)) {
      check_distinct_file(option, path, file + ".gz", "a compressed copy of an input file");
    }
  }
  check_outside_directory(path, table);
}

}  // namespace gradmill::client
