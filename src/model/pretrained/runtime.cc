#include "model/pretrained/runtime.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>

#include "base/json_text.h"
#include "model/pretrained/backbone_runner.h"
#include "worker/worker_pool.h"

namespace gradmill::model {
namespace {

struct Runtimes {
  std::string pretrained;
  std::string finetune;
  std::vector<std::string> sandbox_missing{};
};

Runtimes probe_runtimes() try {
  const worker::Response hello =
      worker::WorkerProcess().call({.header = {{"op", "hello"}}, .timeout = kWorkerStartTimeout});
  Runtimes runtimes = {hello.text("runtime"), hello.text("finetune_runtime")};
  if (const auto applied = hello.header.find("isolation"); applied != hello.header.end()) {
    for (const char* const mechanism : {"landlock", "seccomp"}) {
      if (std::count(applied->begin(), applied->end(), nlohmann::json(mechanism)) == 0) {
        runtimes.sandbox_missing.emplace_back(mechanism);
      }
    }
  }
  return runtimes;
} catch (const Error&) {
  return {};
}

const Runtimes& installed_runtimes() {
  static const Runtimes runtimes = probe_runtimes();
  return runtimes;
}

/// Returns the prefixes of the variables for the hub client, caches, proxies, trusted certificates,
/// the locale and PyTorch.
std::vector<std::string> importer_variables() {
  return {"HF_",
          "HUGGINGFACE_HUB_CACHE=",
          "HUGGING_FACE_HUB_TOKEN=",
          "GRADMILL_CACHE=",
          "XDG_CACHE_HOME=",
          "TMPDIR=",
          "HTTP_PROXY=",
          "HTTPS_PROXY=",
          "ALL_PROXY=",
          "NO_PROXY=",
          "http_proxy=",
          "https_proxy=",
          "all_proxy=",
          "no_proxy=",
          "SSL_CERT_FILE=",
          "SSL_CERT_DIR=",
          "LANG=",
          "LC_ALL=",
          "LC_CTYPE=",
          "USER=",
          "OMP_NUM_THREADS="};
}

/// Reads the importer's stdout to its end.
std::string importer_output(worker::Subprocess& importer,
                            TimePoint deadline,
                            const std::stop_token& stop) {
  std::string output;
  std::array<char, 4096> buffer{};
  while (!stop.stop_requested()) {
    if (TimePoint::clock::now() >= deadline) {
      throw Error(ErrorCode::kFailed,
                  "the import timed out; check the connection to the hub, or set "
                  "GRADMILL_IMPORT_TIMEOUT to more seconds");
    }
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

std::string pretrained_runtime() { return installed_runtimes().pretrained; }

std::string finetune_runtime() { return installed_runtimes().finetune; }

std::vector<std::string> missing_sandbox_mechanisms() {
  return installed_runtimes().sandbox_missing;
}

void check_finetune_runtime() {
  require_input(!finetune_runtime().empty(),
                "training an image network needs the 'finetune' extra; run " +
                    std::string(kInstallFinetune) +
                    ", or set GRADMILL_PYTHON to a Python that has it");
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
  const TimePoint deadline =
      TimePoint::clock::now() + timeout_from_environment("GRADMILL_IMPORT_TIMEOUT", 1800);
  std::optional<worker::Subprocess> importer;
  try {
    importer.emplace(worker::SubprocessOptions{.command = std::move(command),
                                               .inherited = importer_variables(),
                                               .on_stderr = options.on_message});
  } catch (const Error& error) {
    throw missing_runtime(error.what());
  }
  worker::Response result;
  result.header =
      parse_json(importer_output(*importer, deadline, options.stop), OnMalformed::kDiscard);
  const std::string ending = importer->finish();
  result.check();
  if (result.text("path").empty()) {
    const std::string cause = "the importer ended with " + ending;
    throw pretrained_runtime().empty() ? missing_runtime(cause) : Error(ErrorCode::kFailed, cause);
  }
  return result.header.at("path").get<std::string>();
}

}  // namespace gradmill::model
