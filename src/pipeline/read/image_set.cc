#include "pipeline/read/image_set.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include <fmt/core.h>

#include "base/error.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether a directory directly contains a visible file that is not an image.
bool may_hold_tables(const std::string& directory, const table::FileSystem& files) {
  return std::ranges::any_of(files.list(directory), [&](const std::string& path) {
    const std::string name = std::filesystem::path(path).filename();
    return files.is_regular_file(path) && !name.starts_with('.') && !is_image_name(name);
  });
}

ImageSet images_of_directory(const std::filesystem::path& directory,
                             const table::FileSystem& files) {
  ImageSet images;
  images.training = images_below(directory / "train", files, images.warnings);
  if (class_count(images.training) < 2) {
    images.warnings.clear();
    images.training = images_below(directory, files, images.warnings);
    return images;
  }
  for (const char* const name : {"validation", "valid", "val"}) {
    std::ranges::move(images_below(directory / name, files, images.warnings),
                      std::back_inserter(images.validation));
  }
  return images;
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
    ImageSet images = images_of_directory(path, files_of(path));
    // Image collections often include a licence file, and tables a folder of plots.
    const bool is_collection = class_count(images.training) > 1 && !has_label_column;
    if (images.training.empty() || (!is_collection && may_hold_tables(path, files_of(path)))) {
      return std::nullopt;
    }
    std::ranges::move(images.training, std::back_inserter(all.training));
    std::ranges::move(images.validation, std::back_inserter(all.validation));
    std::ranges::move(images.warnings, std::back_inserter(all.warnings));
  }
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
