// Submission options that do not affect a job's weights or predictions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "protocol/file_name.h"
#include "protocol/job_priority.h"
#include "protocol/node_filter.h"
#include "protocol/run_info.h"

namespace gradmill {

/// The stored file that a prediction job writes when it succeeds.
struct StoredOutput {
  std::string name{};                ///< Empty if there is none. Its extension selects the format.
  std::uint32_t top = 0;             ///< The number of most probable classes to list, or 0.
  std::optional<double> interval{};  ///< The coverage of prediction intervals.
  std::string threshold{};           ///< P or LABEL=P; empty for the model's own decision.

  friend bool operator==(const StoredOutput&, const StoredOutput&) = default;
};

struct SubmitOptions {
  std::string model{};  ///< See SubmitJobRequest in the IDL.
  JobPriority priority{};
  std::vector<FileRef> inputs{};  ///< The first stored files that the data came from.
  NodeFilter nodes{};
  std::string created_by{};  ///< The authenticated submitter, which only the coordinator sets.
  /// The stored files after the first kFilesPerCallMax, as lines of store:NAME@VERSION. They are a
  /// blob because they may not fit in a call, and only garbage collection reads them.
  std::optional<BlobRef> more_inputs{};
  std::uint64_t more_input_count = 0;  ///< Only the coordinator sets it.
  StoredOutput output{};
  RunInfo run{};
  /// Whether `model` was derived from the data, so that another target gets another name.
  bool has_default_name = false;

  /// Sets `inputs` and `more_inputs`. Appends the latter's blob, if there is one, to `uploads`.
  void record_inputs(std::vector<FileRef> files, std::vector<Blob>& uploads);
  /// Returns the blobs of a job's specification, followed by those of these options.
  [[nodiscard]] std::vector<BlobRef> with_own_blobs(std::vector<BlobRef> blobs) const;
};

/// Parses the content of SubmitOptions::more_inputs. Throws Error(kInvalidInput).
[[nodiscard]] std::vector<FileRef> parse_input_list(std::string_view lines);

}  // namespace gradmill
