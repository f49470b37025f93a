#include "model/pretrained/runtime.h"

#include <poll.h>

#include <array>
#include <filesystem>
#include <system_error>

#include "base/json_text.h"
#include "model/pretrained/backbone_runner.h"
#include "worker/worker_pool.h"

namespace gradmill::model {
namespace {

std::string probe_runtime() try {
  return worker::WorkerProcess()
      .call({.header = {{"op", "hello"}}, .timeout = kWorkerStartTimeout})
      .text("runtime");
} catch (const Error&) {
  return "";
}

/// Reads the importer's stdout to its end.
std::string importer_output(worker::Subprocess& importer, const std::stop_token& stop) {
  std::string output;
  std::array<char, 4096> buffer{};
  while (!stop.stop_requested()) {
    if (importer.poll(POLLIN, std::chrono::milliseconds(100))) {
      const ssize_t got = ::read(importer.channel(), buffer.data(), buffer.size());
      if (got <= 0) {
        return output;
      }
      output.append(buffer.data(), static_cast<std::size_t>(got));
    }
  }
  throw Error(ErrorCode::kCancelled, "the import was cancelled");
}

}  // namespace

std::string pretrained_runtime() {
  static const std::string runtime = probe_runtime();
  return runtime;
}

bool is_pretrained_source(const std::string& source) {
  std::error_code ignored;
  return source.starts_with("hf:") || source.ends_with(".onnx") ||
         std::filesystem::is_directory(source, ignored);
}

std::string image_thumbnail(std::string_view image) try {
  constexpr int kThumbnailPixels = 160;
  static const worker::WorkerFactory factory = [] {
    return std::make_unique<worker::WorkerProcess>();
  };
  if (pretrained_runtime().empty()) {
    return "";
  }
  worker::WorkerPool::Lease lease(worker::WorkerPool::shared(), factory, {});
  return lease.process()
      .call({.header = {{"op", "thumbnail"}, {"size", kThumbnailPixels}},
             .payload = image,
             .timeout = item_timeout()})
      .payload;
} catch (const worker::WorkerLost&) {
  return "";
}

std::string import_pretrained(const std::string& source,
                              const std::string& output,
                              const ImportOptions& options) {
  std::vector<std::string> command = worker::python_command("gradmill.importer");
  command.insert(command.end(), options.arguments.begin(), options.arguments.end());
  if (!output.empty()) {
    command.push_back("--output=" + output);
  }
  command.insert(command.end(), {"--", source});
  std::optional<worker::Subprocess> importer;
  try {
    importer.emplace(worker::SubprocessOptions{.command = std::move(command),
                                               .inherits_environment = true,
                                               .on_stderr = options.on_message});
  } catch (const Error& error) {
    throw missing_runtime(error.what());
  }
  worker::Response result;
  result.header = parse_json(importer_output(*importer, options.stop), OnMalformed::kDiscard);
  const std::string ending = importer->finish();
  result.check();
  if (result.text("path").empty()) {
    const std::string cause = "the importer ended with " + ending;
    throw pretrained_runtime().empty() ? missing_runtime(cause) : Error(ErrorCode::kFailed, cause);
  }
  return result.header.at("path").get<std::string>();
}

}  // namespace gradmill::model
