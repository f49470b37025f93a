// Tables from arrays: NumPy's .npy and .npz, and the IDX files of MNIST.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "table/byte_input.h"
#include "table/table.h"

namespace gradmill::table {

/// Whether a file that begins so is for read_array_table().
[[nodiscard]] bool begins_as_arrays(std::string_view start);

/// The file beside this one that has its labels, packed or not: train-labels-idx1-ubyte for
/// train-images-idx3-ubyte, y_train.npy for X_train.npy.
[[nodiscard]] std::optional<std::string> labels_file_of(const std::string& path);

/// The features and then the labels, as a table without names; an archive of vectors alone gives a
/// named column for each. `path` is where the bytes are from, or empty. Throws
/// Error(kInvalidInput), with `needs_labels` also for images that lack their file of labels.
[[nodiscard]] Table read_array_table(ByteInput& input, const std::string& path, bool needs_labels);

}  // namespace gradmill::table
