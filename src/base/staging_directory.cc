#include "base/staging_directory.h"

#include <cerrno>
#include <cstdlib>
#include <string>
#include <system_error>

#include "base/error.h"

namespace gradmill {

StagingDirectory::StagingDirectory() {
  std::error_code failure;
  std::string path = std::filesystem::temp_directory_path(failure) / "gradmill-XXXXXX";
  if (!failure && ::mkdtemp(path.data()) == nullptr) {
    failure = {errno, std::generic_category()};
  }
  if (failure) {
    throw Error(
        failure == std::errc::no_space_on_device ? ErrorCode::kFailed : ErrorCode::kInvalidInput,
        "the temporary directory (TMPDIR): cannot be written: " + failure.message());
  }
  path_ = path;
}

StagingDirectory::~StagingDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

}  // namespace gradmill
