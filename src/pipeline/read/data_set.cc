#include "pipeline/read/data_set.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/buckets.h"
#include "base/error.h"
#include "protocol/file_name.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::pipeline {
namespace {

bool name_matches(const std::string& file, std::string_view prefix, std::string_view suffix) {
  return std::filesystem::path(file).filename().string().starts_with(prefix) &&
         file.ends_with(suffix);
}

void add_directory(const std::vector<std::string>& all, DataFiles& files) {
  const auto has = [&](std::string_view prefix, std::string_view suffix) {
    return std::any_of(all.begin(), all.end(), [&](const std::string& file) {
      return name_matches(file, prefix, suffix);
    });
  };
  // In the layout of data/letters (train_*.txt and validate_*.txt), all other files are ignored.
  const bool has_letters_layout = has("train_", ".txt") && has("validate_", ".txt");
  const std::string_view suffix = has_letters_layout ? ".txt" : "";
  const std::string_view training = has_letters_layout ? "train_" : has("train", "") ? "train" : "";
  for (const std::string& file : all) {
    if (name_matches(file, has_letters_layout ? "validate_" : "valid", suffix)) {
      files.validation.push_back(file);
    } else {
      (name_matches(file, training, suffix) ? files.training : files.ignored).push_back(file);
    }
  }
}

}  // namespace

DataFiles find_data_files(const DataPaths& paths, const FileSystemOf& files_of) {
  DataFiles files;
  for (const std::string& path : paths.training) {
    if (files_of(path).is_directory(path)) {
      add_directory(table::list_table_files(path, files_of(path)), files);
    } else {
      files.training.push_back(path);
    }
  }
  if (files.training.empty()) {
    throw invalid_input(paths.training.front() +
                        ": contains only validation files; add a training file");
  }
  if (!paths.validation.empty()) {
    files.validation = table::list_table_files(paths.validation, files_of(paths.validation));
  }
  return files;
}

Diagnostic ignored_files_note(const std::vector<std::string>& ignored) {
  return {.code = "files_ignored",
          .message = "files ignored because they are not named like the train* files: " +
                     std::to_string(ignored.size()) + ", e.g. " + ignored.front()};
}

DataSet read_data_set(DataFiles files,
                      const table::ReadOptions& options,
                      const table::FileSystem& file_system) {
  DataSet data;
  data.training = table::read_table(files.training, options, file_system);
  if (!files.validation.empty()) {
    data.validation = table::read_table(
        files.validation, table::options_like(data.training, options), file_system);
  }
  data.files = std::move(files);
  return data;
}

std::string default_model_name(const std::string& path) {
  if (path == "-" || path == "/dev/stdin" || path.starts_with("/dev/fd/")) {
    return "model";
  }
  std::filesystem::path data = path;
  bool is_directory = false;
  if (std::error_code failure; path.starts_with(kStoreScheme)) {
    data = parse_file_ref(path.substr(0, path.find_last_not_of('/') + 1)).name;
    is_directory = path.ends_with('/') || !data.has_extension();
  } else if (is_s3_url(path)) {
    data = without_final_slash(path).substr(
        std::min(kS3Scheme.size(), without_final_slash(path).size()));
    is_directory = !table::has_table_extension(data);
  } else if (std::filesystem::is_directory(path, failure)) {
    data = std::filesystem::canonical(path, failure);
    is_directory = true;
  }
  if (!is_directory) {
    data = std::filesystem::path(table::uncompressed_name(data)).stem();
  } else if ((data.filename() == "train" || data.filename() == "training") &&
             data.parent_path().has_filename()) {
    data = data.parent_path();
  }
  std::string name = data.filename();
  std::replace(name.begin(), name.end(), '@', '_');
  name.erase(0, name.find_first_not_of("-."));
  return name.empty() ? "model" : name;
}

}  // namespace gradmill::pipeline
