// The route of every training table: split, profile, plan and encode. join_partitions() follows.
#pragma once

#include "pipeline/encode/join.h"
#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// What the stages read, besides the blobs of their runner.
struct TableSource {
  const Manifest& manifest;
  /// The stages receive only its `values`, `columns` and `reading`.
  const TrainingOptions& options;
  const table::FileSystem& files;     ///< Opens the manifest's files that have no ranges.
  std::uint32_t embedding_width = 0;  ///< See TableFacts.
  std::optional<BlobRef> backbone{};
};

/// Lets this process run the tasks of the workflow.
void register_table_stages();

/// Runs the stages. The result depends on the rows, but not on `runner`. Throws
/// Error(kInvalidInput) for unusable data.
[[nodiscard]] EncodedTable encode_table(const TableSource& source, StageRunner& runner);

/// Like encode_table(), but stops after the plan.
[[nodiscard]] TablePlan preview_plan(const TableSource& source, StageRunner& runner);

/// Encodes and joins a table without embedded columns, and finishes its job.
[[nodiscard]] TrainingJob make_table_job(const TableSource& source, StageRunner& runner);

/// Moves parsed tables into `manifest`, as partitions that `keep` turns into blobs.
void add_parsed_tables(DataSet data,
                       const std::function<BlobRef(std::string)>& keep,
                       Manifest& manifest);

}  // namespace gradmill::pipeline
