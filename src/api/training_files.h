// The paths that a caller of the public API trains on.
#pragma once

#include <stop_token>
#include <string>

#include "api/local/url_input.h"
#include "base/error.h"
#include "gradmill/train.h"
#include "pipeline/read/data_set.h"

namespace gradmill::pipeline {

/// Downloads web addresses, and leaves all other paths to the pipeline.
class TrainingFiles {
 private:
  const LocalInput training_;
  const LocalInput validation_;

 public:
  /// Throws like LocalInput, and Error(kInvalidInput) if `options` has data of its own.
  TrainingFiles(const std::string& training,
                const std::string& validation,
                const TrainOptions& options,
                const std::stop_token& stop)
      : training_(is_web_url(training) ? training : "", stop),
        validation_(is_web_url(validation) ? validation : "", stop),
        paths{{is_web_url(training) ? training_.path() : training},
              is_web_url(validation) ? validation_.path() : validation} {
    require_input(
        options.sample_weights.empty() && !options.validation && options.validation_images.empty(),
        "with a path as the training data, the sample weights must be a column and the validation "
        "data a path");
  }

  const DataPaths paths;
};

}  // namespace gradmill::pipeline
