#include "engine/read/data_set.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"

namespace gradmill::engine {
namespace {

bool name_matches(const std::string& file, std::string_view prefix, std::string_view suffix) {
  return std::filesystem::path(file).filename().string().starts_with(prefix) &&
         file.ends_with(suffix);
}

void add_directory(const std::string& directory, DataFiles& files) {
  const std::vector<std::string> all = table::list_table_files(directory);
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

DataFiles find_data_files(const std::vector<std::string>& paths, const std::string& validation) {
  DataFiles files;
  for (const std::string& path : paths) {
    if (std::error_code failure; std::filesystem::is_directory(path, failure)) {
      add_directory(path, files);
    } else {
      files.training.push_back(path);
    }
  }
  if (files.training.empty()) {
    throw invalid_input(paths.front() + ": contains only validation files; add a training file");
  }
  if (!validation.empty()) {
    files.validation = table::list_table_files(validation);
  }
  return files;
}

DataSet read_data_set(DataFiles files, const table::ReadOptions& options) {
  DataSet data;
  data.training = table::read_table(files.training, options);
  if (!files.validation.empty()) {
    data.validation =
        table::read_table(files.validation, table::options_like(data.training, options));
  }
  data.files = std::move(files);
  return data;
}

std::string default_model_name(const std::string& path) {
  if (path == "-" || path == "/dev/stdin" || path.starts_with("/dev/fd/")) {
    return "model";
  }
  std::error_code failure;
  if (std::filesystem::is_directory(path, failure)) {
    return std::filesystem::canonical(path, failure).filename();
  }
  return std::filesystem::path(table::uncompressed_name(path)).stem();
}

}  // namespace gradmill::engine
