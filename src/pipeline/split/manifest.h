// Describes the raw data of a training job, in terms that mean the same on every machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/buckets.h"
#include "pipeline/read/blob_files.h"
#include "pipeline/read/data_set.h"
#include "pipeline/read/item_set.h"
#include "pipeline/split/partition.h"

namespace gradmill::pipeline {

struct ManifestImage {
  std::string name;
  std::string label;
  FileContent content;
};

/// Returns the size of a partition, 8 MiB. Tests override it with GRADMILL_TEST_PARTITION_BYTES.
[[nodiscard]] std::uint64_t default_partition_bytes();

/// Bounds what a job reads, against decompression bombs.
struct DataLimits {
  std::uint64_t table_bytes = UINT64_MAX;    ///< Of each file, after decompression.
  std::uint64_t feature_bytes = UINT64_MAX;  ///< Of the encoded rows.
  std::uint64_t slots = 1;                   ///< See TrainingOptions.
};

/// The content of SourcePlan::manifest. It has either tables or images.
struct Manifest {
  DataFiles files{};
  FileContents contents{};
  /// Files that are read in place. add_objects() gives them their `contents`.
  std::vector<ObjectVersion> objects{};
  std::vector<std::string> sources{};  ///< The URLs that the user gave for `objects`.
  // Tables that the submitter has parsed. They replace the files' contents.
  std::optional<PartitionedTable> parsed_training{};
  std::optional<PartitionedTable> parsed_validation{};
  bool has_appended_weights = false;  ///< See DataSet.
  DataLimits limits{};
  std::uint64_t partition_bytes = default_partition_bytes();
  /// See TableOrigin. The submitter computes it if it has erased ignored columns, which it covers.
  std::optional<Digest> validation_rows{};

  std::vector<ManifestImage> images{};  ///< The training images, then the validation images.
  std::uint64_t training_images = 0;
  std::uint64_t unlabelled_images = 0;  ///< These are not listed.
  std::vector<std::string> warnings{};  ///< About skipped files; see encode_diagnostic().

  /// Returns the blobs that it refers to, without duplicates.
  [[nodiscard]] std::vector<BlobRef> blobs() const;
  [[nodiscard]] std::string encode() const;
  /// Safe for untrusted bytes. Throws Error(kInvalidInput).
  [[nodiscard]] static Manifest decode(std::string_view bytes);
};

/// Items that share chunks of a few megabytes, which saves a call and an fsync per item.
struct PackedItems {
  std::vector<FileContent> contents;  ///< Of each item.
  std::vector<BlobRef> chunks;
  /// Builds a chunk by reading its items again, so that no copy of the data is kept. Throws
  /// Error(kFailed) if an item has changed.
  BlobLoader load;
};

[[nodiscard]] PackedItems pack_items(const ItemSet& items);

}  // namespace gradmill::pipeline
