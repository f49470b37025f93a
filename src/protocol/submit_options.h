// What is asked for beside a job's specification. It changes no bits of the result.
#pragma once

#include <string>

#include "protocol/job_priority.h"

namespace gradmill {

struct SubmitOptions {
  std::string model{};  ///< As in SubmitJobRequest of the IDL.
  JobPriority priority{};
};

}  // namespace gradmill
