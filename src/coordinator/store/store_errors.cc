#include "coordinator/store/store_errors.h"

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/room_reserve.h"
#include "coordinator/store/json/stored_texts.h"
#include "coordinator/store/sqlite/sqlite_session.h"

namespace gradmill::coordinator {

Error StoreErrors::refusal(const std::string& why) const {
  return invalid_input("the state directory " + paths_.root() + " cannot be used: " + why +
                       "; fix the problem, or use another --state-dir");
}

Error StoreErrors::refusal(const std::system_error& error) const {
  const std::string why = error.code().message();
  if (is_no_room(error.code())) {
    return refusal("it is out of disk space (" + why + ")");
  }
  const auto* const of_file = dynamic_cast<const std::filesystem::filesystem_error*>(&error);
  const bool has_name = of_file != nullptr && !of_file->path1().empty();
  return refusal(has_name ? of_file->path1().string() + ": " + why : why);
}

Error StoreErrors::failed(const std::string& rest) const {
  return {ErrorCode::kFailed,
          "the state directory" + rest,
          "the state directory " + paths_.root() + rest};
}

Error StoreErrors::no_room(const std::string& why) const {
  return failed(" is out of disk space (" + why +
                "): free some space, or delete finished jobs with gradmill gc");
}

Error StoreErrors::no_room(const std::error_code& why) const {
  return why == std::errc::file_too_large ? failed(" is out of disk space (" + why.message() +
                                                   "): raise the file size limit (ulimit -f)")
                                          : no_room(why.message());
}

void StoreErrors::rethrow_translated() const {
  try {
    throw;
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kFailed) {  // Of the store itself.
      throw;
    }
    throw Error(ErrorCode::kFailed,
                "the state directory: a file cannot be used",
                "the state directory " + paths_.root() + ": " + error.log_message());
  } catch (const std::system_error& error) {
    throw is_no_room(error.code()) ? no_room(error.code())
                                   : failed(" cannot be used: " + error.code().message());
  } catch (const DatabaseUnavailable& error) {
    throw failed(std::string(" cannot be used: ") + error.what());
  } catch (const Damage& damage) {
    mark_suspect();
    throw Error(ErrorCode::kFailed,
                "the state directory is damaged: restart the coordinator to repair it",
                "the state directory " + paths_.root() + " is damaged (" + damage.what() +
                    "): restart the coordinator to repair it");
  }
}

void StoreErrors::mark_suspect() const {
  try {
    if (!is_there(paths_.suspect())) {
      files_.write(paths_.suspect(), {});
    }
  } catch (const std::system_error&) {  // The next start reads most of the database anyway.
  }
}

}  // namespace gradmill::coordinator
