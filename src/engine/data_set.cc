#include "engine/data_set.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "engine/decimal_choice.h"
#include "table/read_table.h"

namespace gradmill::engine {
namespace {

bool is_called(const std::string& file, std::string_view beginning, std::string_view ending) {
  return std::filesystem::path(file).filename().string().starts_with(beginning) &&
         file.ends_with(ending);
}

void add_folder(const std::string& folder, DataFiles& files) {
  const std::vector<std::string> all = table::files_of(folder);
  const auto has = [&](std::string_view beginning, std::string_view ending) {
    return std::any_of(all.begin(), all.end(), [&](const std::string& file) {
      return is_called(file, beginning, ending);
    });
  };
  // Beside the course's files, train_*.txt, may lie anything.
  const bool is_of_course = has("train_", ".txt") && has("validate_", ".txt");
  const std::string_view ending = is_of_course ? ".txt" : "";
  const std::string_view training = is_of_course ? "train_" : has("train", "") ? "train" : "";
  for (const std::string& file : all) {
    if (is_called(file, is_of_course ? "validate_" : "valid", ending)) {
      files.validation.push_back(file);
    } else {
      (is_called(file, training, ending) ? files.training : files.left_out).push_back(file);
    }
  }
}

}  // namespace

DataFiles find_data_files(const std::vector<std::string>& paths, const std::string& validation) {
  DataFiles files;
  for (const std::string& path : paths) {
    if (std::error_code failure; std::filesystem::is_directory(path, failure)) {
      add_folder(path, files);
    } else {
      files.training.push_back(path);
    }
  }
  if (files.training.empty()) {
    throw invalid_input(paths.front() + ": has validation files alone, and no table to learn from");
  }
  if (!validation.empty()) {
    files.validation = table::files_of(validation);
  }
  return files;
}

DataSet read_data_set(DataFiles files) {
  DataSet data;
  data.training = table::read_table(files.training);
  if (!files.validation.empty()) {
    data.validation = read_as_in_training(data.training, files.validation);
  }
  data.files = std::move(files);
  return data;
}

std::string name_of_table(const std::string& path) {
  if (path == "-" || path == "/dev/stdin" || path.starts_with("/dev/fd/")) {
    return "model";
  }
  std::error_code failure;
  if (std::filesystem::is_directory(path, failure)) {
    return std::filesystem::canonical(path, failure).filename();
  }
  const std::filesystem::path file(path);
  return (file.extension() == ".gz" ? file.stem() : file).stem();
}

}  // namespace gradmill::engine
