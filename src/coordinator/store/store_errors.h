// What people are told when the state folder does not obey.
#pragma once

#include <string>
#include <system_error>

#include "base/error.h"
#include "coordinator/store/files/file_system.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// Words errors. Clients are not told the path of the folder; the log is. Thread-safe.
class StoreErrors {
 public:
  /// Both must outlive it.
  StoreErrors(const StatePaths& paths, FileSystem& files) : paths_(paths), files_(files) {}

  /// Of a start: kInvalidInput.
  [[nodiscard]] Error refusal(const std::string& why) const;
  /// The same, naming the file if the error knows it.
  [[nodiscard]] Error refusal(const std::system_error& error) const;
  /// These are kFailed. `rest` continues the sentence "the state folder".
  [[nodiscard]] Error failed(const std::string& rest) const;
  [[nodiscard]] Error no_room(const std::string& why) const;
  [[nodiscard]] Error no_room(const std::error_code& why) const;

  /// Runs `work`; whatever is wrong with the folder becomes an Error(kFailed). Damage also makes
  /// the next start check every page of the database.
  template <class Work>
  [[nodiscard]] auto translated(Work work) const -> decltype(work()) {
    try {
      return work();
    } catch (...) {
      rethrow_translated();
    }
  }

 private:
  [[noreturn]] void rethrow_translated() const;
  void mark_suspect() const;

  const StatePaths& paths_;
  FileSystem& files_;
};

}  // namespace gradmill::coordinator
