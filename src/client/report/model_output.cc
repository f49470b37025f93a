#include "client/report/model_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <sys/file.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/random_id.h"
#include "client/report/output_file.h"
#include "client/request/store_path.h"
#include "model/exchange/model_format.h"
#include "wire/wire_convert.h"

namespace gradmill::client {

void check_model_output(const std::string& path) {
  if (path.empty()) {
    return;
  }
  check_writable("--output", path);
  if (!exchange::has_model_extension(path)) {
    throw invalid_input("--output: " + path + ": a model file must end in .safetensors or .onnx");
  }
}

void check_guarded_output(const std::string& path) {
  check_writable("--output", path);
  std::error_code failure;
  if (std::filesystem::file_size(path, failure) > 0 && !failure &&
      !exchange::is_gradmill_model(path)) {
    throw invalid_input(path +
                        ": exists and is not a gradmill model; choose another file with --output");
  }
}

Descriptor lock_parent_directory(const std::filesystem::path& output) {
  Descriptor directory(
      ::open((output.parent_path() / ".").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // Poll, because flock() has no timeout and a parent process may hold the lock indefinitely.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK &&
         std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return directory;
}

std::filesystem::path partial_model_path(const std::filesystem::path& output) {
  std::error_code failure;
  if (!is_remote_output(output.native()) &&
      (std::filesystem::file_size(output, failure) == 0 || failure)) {
    return output;
  }
  for (int n = 1;; ++n) {
    std::filesystem::path path = output;
    path.replace_extension((n == 1 ? "partial" : "partial-" + std::to_string(n)) +
                           output.extension().string());
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, failure))) {
      return path;
    }
  }
}

std::string previous_model_path(std::filesystem::path output) {
  return output.replace_extension("previous" + output.extension().string());
}

bool replace_model_file(const std::string& output, const formats::ModelFile& model) {
  if (!exchange::is_gradmill_model(output)) {
    exchange::write_model_file(output, model);
    return false;
  }
  // The former model gets a second name, so that `output` exists at all times.
  const std::string backup =
      std::filesystem::path(output).replace_filename(".previous-" + random_id(16));
  std::error_code failure;
  try {
    std::filesystem::create_hard_link(without_links(output), backup, failure);
    if (failure && !std::filesystem::copy_file(output, backup, failure)) {
      throw Error(ErrorCode::kFailed, output + ": cannot be backed up: " + failure.message());
    }
    exchange::write_model_file(output, model);
  } catch (const Error&) {
    std::filesystem::remove(backup, failure);
    throw;
  }
  const std::string previous = previous_model_path(output);
  std::filesystem::rename(backup, previous, failure);
  if (failure) {
    throw Error(ErrorCode::kFailed,
                previous + ": cannot be written: " + failure.message() +
                    "; the former model is in " + backup);
  }
  return true;
}

std::optional<std::filesystem::path> write_model_to_temp(const formats::ModelFile& model) {
  std::error_code failure;
  std::string directory = std::filesystem::temp_directory_path(failure) / "gradmill-model-XXXXXX";
  if (failure || ::mkdtemp(directory.data()) == nullptr) {
    return std::nullopt;
  }
  std::string path = directory + "/model.safetensors";
  try {
    exchange::write_model_file(path, model);
    return path;
  } catch (const Error&) {
    static_cast<void>(::rmdir(directory.c_str()));
    return std::nullopt;
  }
}

}  // namespace gradmill::client
