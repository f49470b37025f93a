// Locates the labelled images of a job.
#pragma once

#include <optional>

#include "pipeline/read/data_set.h"
#include "pipeline/read/item_set.h"
#include "table/profile/schema.h"

namespace gradmill::pipeline {

struct ImageSet {
  ItemSet training{};
  ItemSet validation{};
  Diagnostics warnings{};        ///< About skipped files.
  std::uint32_t image_size = 0;  ///< The longer side of IDX images; 0 for image files.
  /// The images, IDX files and folders beside the training set, such as a test set.
  std::vector<std::string> ignored_files{};
};

/// Lists the images at `paths`, or returns nullopt if they are tables. A directory holds either
/// class folders, or train/ and optionally validation/, valid/ or val/ with class folders inside.
/// If it also has other files, `has_label_column` decides for tables. Throws Error(kInvalidInput)
/// if the validation path has no images, or if a folder beside train/ is no validation or test set.
[[nodiscard]] std::optional<ImageSet> find_image_set(const DataPaths& paths,
                                                     bool has_label_column,
                                                     const FileSystemOf& files_of);

/// Counts the training images of each class and reports likely problems, without decoding any. The
/// schema has an image column and a label column.
[[nodiscard]] table::Schema describe_images(const ImageSet& images);

/// Returns the number of distinct labels, without the empty label.
[[nodiscard]] std::size_t class_count(const ItemSet& images);

}  // namespace gradmill::pipeline
