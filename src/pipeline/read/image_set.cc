#include "pipeline/read/image_set.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include <fmt/core.h>

#include "base/buckets.h"
#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether a directory directly contains a visible file that is not an image.
bool may_hold_tables(const std::string& directory, const table::FileSystem& files) {
  return std::ranges::any_of(files.list(directory), [&](const std::string& path) {
    const std::string name = std::filesystem::path(path).filename();
    return files.is_regular_file(path) && !name.starts_with('.') && !is_image_name(name);
  });
}

/// Accounts for the entries beside train/. `has_validation` says that the user names another set.
void add_other_splits(const std::filesystem::path& directory,
                      bool has_validation,
                      const table::FileSystem& files,
                      ImageSet& images) {
  // Their order here is that of the validation images.
  constexpr auto kValidationNames = std::to_array<std::string_view>({"validation", "valid", "val"});
  for (const std::string_view name : kValidationNames) {
    if (!has_validation) {
      images.validation.append_range(images_below(directory / name, files, images.warnings));
    }
  }
  std::vector<std::string> entries = files.list(directory);
  std::ranges::sort(entries);
  for (const std::string& entry : entries) {
    const std::string name = std::filesystem::path(entry).filename();
    const bool is_validation = std::ranges::contains(kValidationNames, name);
    if (name == "train" || name.starts_with('.') || (is_validation && !has_validation)) {
      continue;
    }
    Diagnostics unused;
    if (is_image_name(name)) {
      images.ignored_files.push_back(entry);
    } else if (!images_below(entry, files, unused).empty()) {
      images.ignored_files.push_back(entry + '/');
    }
  }
}

ImageSet images_of_directory(const std::filesystem::path& directory,
                             bool has_validation,
                             const table::FileSystem& files) {
  ImageSet images;
  images.training = images_below(directory / "train", files, images.warnings);
  if (class_count(images.training) < 2) {
    images.warnings.clear();
    images.training = images_below(directory, files, images.warnings);
  } else {
    add_other_splits(directory, has_validation, files, images);
  }
  return images;
}

/// Drops the validation path from `ignored`, and rejects a folder beside train/ that is no split.
/// It could be a class, as in bus/ and train/.
void check_ignored_folders(std::vector<std::string>& ignored, const std::string& validation) {
  std::erase_if(ignored, [&](const std::string& path) {
    std::error_code failure;
    return without_final_slash(path) == without_final_slash(validation) ||
           std::filesystem::equivalent(path, validation, failure);
  });
  for (const std::string& path : ignored) {
    if (const std::string folder = without_final_slash(path);
        folder != path && !is_held_out_name(folder)) {
      throw invalid_input(plain_line(path) +
                          ": could be training data or not, because train/ beside it has class "
                          "folders; name that directory instead, or rename it if it is a class");
    }
  }
}

/// Returns the warnings about an image set with these numbers of training images by class.
Diagnostics image_set_warnings(const ImageSet& images,
                               const std::map<std::string, std::uint64_t>& counts) {
  Diagnostics warnings = images.warnings;
  const auto warn =
      [&](const char* code, const char* problem, const ItemSet& part, const auto& has_problem) {
        if (const auto first = std::find_if(part.begin(), part.end(), has_problem);
            first != part.end()) {
          warnings.push_back({.code = code,
                              .message = fmt::format("{}: {}, e.g. {}",
                                                     problem,
                                                     std::count_if(first, part.end(), has_problem),
                                                     first->name)});
        }
      };
  const auto class_size = [&](const Item& image) {
    return counts.contains(image.label) ? counts.at(image.label) : 0;
  };
  warn("missing_labels", "images without a class folder", images.training, [](const Item& image) {
    return image.label.empty();
  });
  warn("rare_classes", "classes with only one image", images.training, [&](const Item& image) {
    return class_size(image) == 1;
  });
  warn("unknown_labels",
       "validation images outside the training classes",
       images.validation,
       [&](const Item& image) { return class_size(image) == 0; });
  return warnings;
}

}  // namespace

table::Schema describe_images(const ImageSet& images) {
  std::map<std::string, std::uint64_t> counts;
  for (const Item& image : images.training) {
    ++counts[image.label];
  }
  counts.erase("");
  table::Schema schema;
  for (const auto& [label, count] : counts) {
    schema.classes.push_back({label, count});
    schema.rows += count;
  }
  const auto add_column = [&](const char* name, table::ColumnType type, std::uint64_t values) {
    table::ColumnSummary& column = schema.columns.emplace_back();
    column.name = name;
    column.type = type;
    column.values = values;
    column.is_used = true;
  };
  add_column("image", table::ColumnType::kImage, schema.rows);
  add_column("label", table::ColumnType::kCategory, counts.size());
  schema.targets = {1};
  if (!images.validation.empty()) {
    schema.notes.push_back(
        {.code = "validation_images",
         .message = fmt::format("further images for validation: {}", images.validation.size())});
  }
  if (!images.ignored_files.empty()) {
    schema.notes.push_back(ignored_files_note(images.ignored_files));
  }
  schema.warnings = image_set_warnings(images, counts);
  return schema;
}

std::size_t class_count(const ItemSet& images) {
  std::set<std::string> classes;
  for (const Item& image : images) {
    classes.insert(image.label);
  }
  return classes.size() - classes.count("");
}

std::optional<ImageSet> find_image_set(const DataPaths& paths,
                                       bool has_label_column,
                                       const FileSystemOf& files_of) {
  ImageSet all;
  for (const std::string& path : paths.training) {
    ImageSet images = images_of_directory(path, !paths.validation.empty(), files_of(path));
    // Image collections often include a licence file, and tables a folder of plots.
    const bool is_collection = class_count(images.training) > 1 && !has_label_column;
    if (images.training.empty() || (!is_collection && may_hold_tables(path, files_of(path)))) {
      return std::nullopt;
    }
    std::ranges::move(images.training, std::back_inserter(all.training));
    std::ranges::move(images.validation, std::back_inserter(all.validation));
    std::ranges::move(images.warnings, std::back_inserter(all.warnings));
    all.ignored_files.append_range(images.ignored_files);
  }
  check_ignored_folders(all.ignored_files, paths.validation);
  if (!paths.validation.empty()) {
    all.validation = images_below(paths.validation, files_of(paths.validation), all.warnings);
    if (all.validation.empty()) {
      throw Error(ErrorCode::kInvalidInput,
                  Diagnostic{.code = "invalid_option",
                             .option = "validation",
                             .message = paths.validation +
                                        " must be a directory with a folder of images per class"});
    }
  }
  return all;
}

}  // namespace gradmill::pipeline
