// Reads tables from array files: NumPy .npy and .npz, and the IDX format used by MNIST.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "table/byte_input.h"
#include "table/read/source/file_system.h"
#include "table/table.h"

namespace gradmill::table {

/// Returns whether `start`, the first bytes of a file, identifies it as .npy, .npz or IDX.
[[nodiscard]] bool is_array_file(std::string_view start);

/// Finds the label file that accompanies the feature file `path` in the same directory, such as
/// y_train.npy for X_train.npy or train-labels-idx1-ubyte for train-images-idx3-ubyte. The label
/// file may be gzipped. Returns nullopt if it does not exist.
[[nodiscard]] std::optional<std::string> find_label_file(const std::string& path,
                                                         const FileSystem& file_system);

/// Returns the paths that find_label_file() tries, in order.
[[nodiscard]] std::vector<std::string> label_file_paths(const std::string& path);

/// Returns the error for an IDX image file without a label file.
[[nodiscard]] Error missing_label_file(const std::string& name);

/// Reads an array file into a table with numbered columns: features first, then labels. An .npz
/// archive that contains only vectors yields one named column per vector.
///
/// `path` is used to find an accompanying label file and may be empty. Throws Error(kInvalidInput)
/// if the input is malformed, or if `needs_labels` is set and IDX images have no label file.
[[nodiscard]] Table read_array_table(ByteInput& input,
                                     const std::string& path,
                                     bool needs_labels,
                                     const FileSystem& file_system);

}  // namespace gradmill::table
