// Submission options that do not affect a job's result.
#pragma once

#include <string>
#include <vector>

#include "protocol/file_name.h"
#include "protocol/job_priority.h"
#include "protocol/node_filter.h"

namespace gradmill {

struct SubmitOptions {
  std::string model{};  ///< See SubmitJobRequest in the IDL.
  JobPriority priority{};
  std::vector<FileRef> inputs{};  ///< The stored files that the data came from.
  NodeFilter nodes{};
  std::string created_by{};  ///< The authenticated submitter, which only the coordinator sets.
};

}  // namespace gradmill
