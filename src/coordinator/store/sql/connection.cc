#include "coordinator/store/sql/connection.h"

#include <cerrno>
#include <system_error>

#include <fmt/core.h>

#include "base/plain_text.h"

namespace gradmill::coordinator::storage {

Error DatabaseName::error(ErrorCode code, const std::string& predicate) const {
  const std::string line = plain_line(predicate);
  return {code, noun + " " + line, text() + " " + line};
}

Error DatabaseName::refusal(const std::string& predicate, const std::string& remedy) const {
  return invalid_input(fmt::format("{} {}; {}use another {}",
                                   text(),
                                   plain_line(predicate),
                                   remedy.empty() ? "" : remedy + ", or ",
                                   option.empty() ? "file" : option));
}

Error DatabaseName::corrupt(const std::string& detail) const {
  return error(
      ErrorCode::kFailed,
      "is corrupt (" + detail + "); " +
          (option.empty() ? "use another backup" : "restore a backup into a new " + option));
}

Error DatabaseName::disk_full(int error_number) const {
  return error(
      ErrorCode::kFailed,
      "is out of disk space (" + std::generic_category().message(error_number) + "): " +
          (error_number == EFBIG ? "raise the file size limit (ulimit -f)" : "free some space"));
}

Error as_startup_error(const Error& error) {
  return error.code() == ErrorCode::kUnavailable ? error : invalid_input(error.log_message());
}

SqlRow SqlConnection::query_row(const std::string& sql, const SqlRow& parameters) {
  SqlRows rows = query(sql, parameters);
  if (rows.size() != 1) {
    throw name_.corrupt("expected one row, found " + std::to_string(rows.size()));
  }
  return std::move(rows.front());
}

}  // namespace gradmill::coordinator::storage
