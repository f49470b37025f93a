#include <utility>

#include "job/kinds.h"
#include "model/evaluation/validation_rows.h"

namespace gradmill::job {

RoundValidator make_validator(std::shared_ptr<evaluation::ValidationRows> rows) {
  return [rows = std::move(rows)](
             std::uint32_t round, const Blob& weights, const std::stop_token& stop) {
    evaluation::Validator validator(round, weights, rows);
    while (!stop.stop_requested()) {
      if (!validator.advance()) {
        return validator.result();
      }
    }
    return ValidationResult{};
  };
}

}  // namespace gradmill::job
