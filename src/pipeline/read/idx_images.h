// Reads IDX files, the format of MNIST, as greyscale images.
#pragma once

#include <optional>
#include <string>

#include "pipeline/read/image_set.h"

namespace gradmill::pipeline {

/// Returns whether `path` is a regular IDX file with bytes in three dimensions. It may be gzipped.
[[nodiscard]] bool is_idx_image_file(const std::string& path, const table::FileSystem& files);

/// Returns the images of an IDX file as BMP items named PATH#INDEX, which share the pixels in
/// memory. They are labelled if the label file exists. Throws Error(kInvalidInput).
[[nodiscard]] ItemSet read_idx_images(const std::string& path, const table::FileSystem& files);

/// Reads the files that find_data_files() selects, or returns nullopt unless the training files are
/// IDX images. Throws Error(kInvalidInput) if a file is malformed or lacks its label file.
[[nodiscard]] std::optional<ImageSet> find_idx_images(const DataPaths& paths,
                                                      const FileSystemOf& files_of);

}  // namespace gradmill::pipeline
