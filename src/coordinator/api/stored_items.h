// Lists stored images and texts as the items of a job.
//
// A positive `limit` keeps only the leading items. The functions throw FileStore's errors, and
// Error(kInvalidInput) for more than a million items.
#pragma once

#include <cstddef>
#include <string>

#include "coordinator/api/route.h"
#include "coordinator/api/uploads.h"
#include "pipeline/predict/prediction_input.h"

namespace gradmill::coordinator::web {

/// Lists the images below `[store:]PREFIX/`, labelled by their folders, or reads those of an IDX
/// file, for which the caller must hold a reservation. `store` must outlive the items. Throws
/// Error(kNotFound) if there are none. Appends their files to `versions`, if set.
[[nodiscard]] pipeline::PredictionInput stored_images(FileStore& store,
                                                      const std::string& data_id,
                                                      std::size_t limit = 0,
                                                      std::vector<FileRef>* versions = nullptr);

/// Reads a stored file like pipeline::read_texts(). The caller must hold a reservation.
[[nodiscard]] pipeline::PredictionInput stored_texts(const Call& call,
                                                     const FileManifest& file,
                                                     const model::Signature& signature,
                                                     std::size_t limit);

/// Reads a stored file as the table rows or texts of a model; see
/// pipeline::identified_table_input(). The caller must hold a reservation.
[[nodiscard]] pipeline::PredictionInput stored_input(const Call& call,
                                                     const FileManifest& file,
                                                     const ServedModel& version,
                                                     const model::Signature& signature,
                                                     const std::vector<std::string>& keep,
                                                     std::size_t limit = 0);

/// Parses the table at an `s3://` URL, and has the request audited. The caller must hold the
/// largest reservation. Throws Error(kInvalidInput) if it exceeds --max-table-bytes, and like
/// AllowedBuckets.
/// Once it has read `enough_bytes`, it skips the remaining files, with a note.
[[nodiscard]] table::Table read_bucket_table(const Call& call,
                                             const std::string& url,
                                             const table::ReadOptions& options,
                                             std::uint64_t enough_bytes = UINT64_MAX);

/// Like stored_input(), for the table rows at an `s3://` URL.
[[nodiscard]] pipeline::PredictionInput bucket_input(const Call& call,
                                                     const std::string& url,
                                                     const model::Signature& signature,
                                                     const std::vector<std::string>& keep);

/// Throws Error(kInvalidInput) if a list of `count` items would take too much of the coordinator's
/// memory.
void check_item_count(std::size_t count);

}  // namespace gradmill::coordinator::web
