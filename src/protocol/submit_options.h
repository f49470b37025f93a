// What is asked for beside a job's specification. It changes no bits of the result.
#pragma once

#include <string>
#include <vector>

#include "protocol/file_name.h"
#include "protocol/job_priority.h"

namespace gradmill {

struct SubmitOptions {
  std::string model{};  ///< As in SubmitJobRequest of the IDL.
  JobPriority priority{};
  std::vector<FileRef> inputs{};  ///< The stored files that the data came from.
};

}  // namespace gradmill
