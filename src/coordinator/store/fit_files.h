// The checkpoints of an ensemble: a file for each fit that is finished and not yet in its weights.
// They have no rows, since a fit is right whichever commit wrote it, and one that is lost is done
// again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/core/record.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// `fit` counts from 0.
[[nodiscard]] std::string fit_path(const std::string& folder, std::uint32_t fit);
/// Whether the name is that of the file of a fit which a job that is so far has yet to join.
[[nodiscard]] bool is_waiting_fit(std::string_view name, const StoredProgress& progress);

/// Keeps a view of the result's bytes; `ahead` may have them in a file already.
[[nodiscard]] FileContent fit_file(std::uint64_t commit,
                                   const JobSpecification& job,
                                   const FinishedFit& fit,
                                   const AheadFiles& ahead);
/// What is large in such a file.
[[nodiscard]] LargeSections large_sections(const FinishedFit& fit);

/// The fits that wait in the folder of an ensemble, without those that are damaged or of another
/// job.
[[nodiscard]] std::vector<FinishedFit> read_fits(const std::string& folder,
                                                 const JobSpecification& job,
                                                 const StoredProgress& progress);

}  // namespace gradmill::coordinator
