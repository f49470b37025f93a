// From what a job trained, or a file says, to a version of a model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "coordinator/core/models/model.h"
#include "coordinator/core/record.h"
#include "evaluation/validation_rows.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// A job that has succeeded, though nobody may know yet.
struct TrainedJob {
  std::string job;
  std::string model;
  std::shared_ptr<const JobSpecification> specification;
  std::uint32_t round = 0;  ///< Whose weights the result is.
  Blob weights;
  std::vector<RoundError> errors;  ///< Of the validated rounds, in order.
  std::int64_t ended_ms = 0;
  std::vector<FileRef> inputs{};  ///< The stored files that the data came from.
};

/// Makes the version of a job's model, a part at a time. The model file is that which a client
/// would write of the job. The validation rows go through the network once more. For one thread at
/// a time; throws whatever they throw.
class VersionBuilder {
 public:
  VersionBuilder(TrainedJob job, const std::shared_ptr<evaluation::ValidationRows>& rows);

  /// Does about a millisecond of it; whether there is more to do.
  [[nodiscard]] bool advance();
  /// Once nothing is left: the version, without a number.
  [[nodiscard]] ModelAdded take();

 private:
  void begin_file();
  [[nodiscard]] std::optional<double> validation_error() const;
  [[nodiscard]] std::optional<Confusion> confusion() const;

  const TrainedJob job_;
  evaluation::Measurement measurement_;
  Metrics metrics_;            // once all rows are measured
  std::string file_;           // as far as it is written
  std::size_t file_size_ = 0;  // of all of it
  Sha256 digest_;              // of file_
};

/// A version from a model file, without a number. Throws Error(kInvalidInput) unless every byte
/// of the file makes sense, and it says which activation it is for.
[[nodiscard]] ModelAdded imported_version(const std::string& model,
                                          const Blob& file,
                                          std::int64_t now_ms);

}  // namespace gradmill::coordinator
