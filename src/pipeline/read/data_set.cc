#include "pipeline/read/data_set.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/buckets.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "protocol/file_name.h"
#include "table/read/formats/file_format.h"
#include "table/read/read_table.h"
#include "table/read/source/lakehouse.h"
#include "table/text_input.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether a file's name starts with one of the lower-case `words`, optionally followed by
/// "set" or "data". The word must end there: train_1, Train2 and trainData match, but not trains.
bool starts_with_word(const std::string& file, std::initializer_list<std::string_view> words) {
  const std::string name = std::filesystem::path(file).filename();
  const std::string lower = table::to_lower_ascii(name);
  const auto is_lower = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto ends_word = [&](std::size_t at) {
    return at == name.size() ||
           (!is_lower(lower[at]) && static_cast<unsigned char>(name[at]) < 128) ||
           (is_lower(name[at - 1]) && name[at] != lower[at]);
  };
  return std::ranges::any_of(words, [&](std::string_view word) {
    return std::ranges::any_of(std::array{"", "set", "data"}, [&](const char* suffix) {
      const std::string start = std::string(word) + suffix;
      return lower.starts_with(start) && ends_word(start.size());
    });
  });
}

bool is_training_name(const std::string& file) {
  return starts_with_word(file, {"train", "training"});
}

bool is_validation_name(const std::string& file) {
  return starts_with_word(file, {"valid", "validate", "validation"});
}

bool is_test_name(const std::string& file) {
  return starts_with_word(file, {"test", "testing", "t10k", "holdout"}) ||
         table::to_lower_ascii(std::filesystem::path(file).filename()).contains("submission");
}

/// Returns whether the user's `path` means `file`. A stored file has a version suffix.
bool names_data_file(const std::string& path, const std::string& file) {
  std::error_code failure;
  return path == file || path.starts_with(file + '@') ||
         std::filesystem::equivalent(path, file, failure);
}

/// Returns whether a part of a file's name after a separator satisfies `has_role`.
bool has_later_word(const std::string& file, bool (*has_role)(const std::string&)) {
  const std::string name = std::filesystem::path(file).filename();
  for (std::size_t at = 0; (at = name.find_first_of("_-. ", at)) != std::string::npos;) {
    if (has_role(name.substr(++at))) {
      return true;
    }
  }
  return false;
}

/// Rejects a pair such as loans_train.csv and loans_test.csv, which is probably a split.
void refuse_unclear_split(std::span<const std::string> files) {
  const auto training = std::ranges::find_if(
      files, [](const std::string& file) { return has_later_word(file, is_training_name); });
  const auto other = std::ranges::find_if(
      files, [](const std::string& file) { return has_later_word(file, is_held_out_name); });
  if (training != files.end() && other != files.end() && training != other) {
    throw invalid_input(
        fmt::format("{}: could be training data or not, beside {}; name the files to read instead "
                    "of their directory",
                    plain_line(*other),
                    plain_line(*training)));
  }
}

void add_directory(table::TableListing listing, const std::string& validation, DataFiles& files) {
  const auto training = std::ranges::find_if(listing.files, is_training_name);
  const bool has_roles = training != listing.files.end();
  if (!has_roles) {
    refuse_unclear_split(listing.files);
  }
  for (const std::string& file : listing.files) {
    if (is_validation_name(file) || (has_roles && starts_with_word(file, {"val"}))) {
      (validation.empty() ? files.validation : files.ignored).push_back(file);
    } else if (!has_roles || is_training_name(file)) {
      files.training.push_back(file);
    } else if (is_test_name(file) || names_data_file(validation, file)) {
      files.ignored.push_back(file);
    } else {
      throw invalid_input(
          fmt::format("{}: could be training data or not, because {} is named as the training "
                      "set; name the files to read instead of their directory",
                      plain_line(file),
                      plain_line(*training)));
    }
  }
  files.ignored.append_range(std::move(listing.ignored));
}

/// A shell pattern such as orders/*.parquet stands for the directory.
void refuse_lakehouse_patterns(const std::vector<std::string>& paths,
                               const FileSystemOf& files_of) {
  std::map<std::string, std::vector<std::string>> by_directory;
  for (const std::string& path : paths) {
    if (paths.size() > 1 && &files_of(path) == &table::local_files()) {
      by_directory[std::filesystem::path(path).parent_path()].push_back(path);
    }
  }
  for (const auto& [directory, files] : by_directory) {
    table::refuse_local_lakehouse_above(directory, files);
  }
}

}  // namespace

bool is_held_out_name(const std::string& path) {
  return is_validation_name(path) || starts_with_word(path, {"val"}) || is_test_name(path);
}

DataFiles find_data_files(const DataPaths& paths, const FileSystemOf& files_of) {
  refuse_lakehouse_patterns(paths.training, files_of);
  DataFiles files;
  for (const std::string& path : paths.training) {
    if (files_of(path).is_directory(path)) {
      add_directory(table::list_tables(path, files_of(path)), paths.validation, files);
    } else {
      files.training.push_back(path);
    }
  }
  if (files.training.empty()) {
    throw invalid_input(
        paths.training.front() + ": contains only validation files; add a training file" +
        (files.ignored.empty() ? "" : ", or name " + plain_line(files.ignored.front())));
  }
  std::vector<std::string> named = paths.training;
  if (!paths.validation.empty()) {
    table::TableListing listing = table::list_tables(paths.validation, files_of(paths.validation));
    files.validation = std::move(listing.files);
    files.ignored.append_range(listing.ignored);
    named.push_back(paths.validation);
  }
  std::erase_if(files.ignored, [&](const std::string& file) {
    return std::ranges::contains(files.validation, file) ||
           std::ranges::any_of(named, [&](const std::string& path) {
             return names_data_file(path, without_final_slash(file));
           });
  });
  return files;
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
