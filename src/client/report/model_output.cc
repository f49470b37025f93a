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

#include "base/error.h"
#include "client/report/output_file.h"
#include "evaluation/trained_model.h"
#include "exchange/model_format.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// The first that nothing has, with `tag` of 1, 2, ... before the ending.
std::filesystem::path free_name_beside(const std::filesystem::path& file, std::string (*tag)(int)) {
  for (int n = 1;; ++n) {
    std::filesystem::path path = file;
    path.replace_extension('.' + tag(n) + file.extension().string());
    std::error_code failure;
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, failure))) {
      return path;
    }
  }
}

}  // namespace

void check_model_output(const std::string& path) {
  if (path.empty()) {
    return;
  }
  check_writable("--output", path);
  if (!exchange::names_format(path)) {
    throw invalid_input("--output: " + path +
                        ": a model's file ends in .safetensors, .npz or .onnx");
  }
  if (exchange::model_format_of(path) == exchange::ModelFormat::kNpz) {
    check_guarded_output(path);  // Tables end so, too.
  }
}

void check_guarded_output(const std::string& path) {
  check_writable("--output", path);
  std::error_code failure;
  if (std::filesystem::file_size(path, failure) > 0 && !failure && !exchange::is_own_model(path)) {
    throw invalid_input(path +
                        ": is there, and is no model of gradmill; --output FILE names another");
  }
}

Descriptor lock_folder_of(const std::filesystem::path& output) {
  Descriptor folder(
      ::open((output.parent_path() / ".").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // flock() has no deadline, and whoever has started this program may hold the lock for good.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK &&
         std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return folder;
}

std::filesystem::path place_of_partial(const std::filesystem::path& output) {
  std::error_code failure;
  if (std::filesystem::file_size(output, failure) == 0 || failure) {
    return output;
  }
  return free_name_beside(
      output, [](int n) { return n == 1 ? "partial" : "partial-" + std::to_string(n); });
}

std::filesystem::file_time_type written_at(const std::filesystem::path& file) {
  std::error_code failure;
  return std::filesystem::last_write_time(file, failure);
}

std::filesystem::path place_of_whole(const std::filesystem::path& output,
                                     std::filesystem::file_time_type before) {
  if (written_at(output) == before || !exchange::is_own_model(output)) {
    return output;
  }
  return free_name_beside(output, [](int n) { return std::to_string(n + 1); });
}

void write_model(const std::string& path,
                 const JobSpecification& specification,
                 const FollowedJob& job,
                 const Blob& parameters) {
  if (parameters.ref.bytes != ml::weight_bytes(specification.training().rule)) {
    throw Error(ErrorCode::kFailed, "the weights do not have the size of the job's topology");
  }
  const wire::RoundReport& report = *result_round(job);
  const auto round = static_cast<std::uint32_t>(report.round);
  const std::optional<double> error =
      wire::error_from(report.__isset.validation_error, report.validation_error);
  formats::ModelFile model =
      evaluation::model_frame(specification, {job.status.job_id, round, error, job.status.metrics});
  model.parameters = evaluation::trained_part(specification.training(), round, *parameters.bytes);
  exchange::write_model_file(path, model);
}

std::optional<std::filesystem::path> keep_model(const JobSpecification& specification,
                                                const FollowedJob& job,
                                                const Blob& parameters) {
  std::error_code failure;
  std::string folder = std::filesystem::temp_directory_path(failure) / "gradmill-model-XXXXXX";
  if (failure || ::mkdtemp(folder.data()) == nullptr) {
    return std::nullopt;
  }
  const std::string path = folder + "/model.safetensors";
  try {
    write_model(path, specification, job, parameters);
    return path;
  } catch (const Error&) {
    static_cast<void>(::rmdir(folder.c_str()));
    return std::nullopt;
  }
}

}  // namespace gradmill::client
