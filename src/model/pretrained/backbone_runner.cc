#include "model/pretrained/backbone_runner.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <vector>

#include <fmt/core.h>

#include "base/event_log.h"
#include "base/mapped_file.h"
#include "base/number.h"
#include "model/pretrained/runtime.h"

namespace gradmill::model {
namespace {

constexpr int kWorkerAttempts = 2;

void log_worker_failure(const std::string& message) {
  log_event({.level = LogLevel::kWarning, .event = "worker_failed", .message = message});
}

std::unique_ptr<worker::WorkerProcess> start_loaded_worker(const SharedBytes& model_file) {
  const Descriptor file = descriptor_of(model_file);
  for (int attempt = 1;; ++attempt) {
    try {
      auto process = std::make_unique<worker::WorkerProcess>();
      // Loading ignores cancellation, because the next task usually needs the same network.
      process
          ->call({.header = {{"op", "load"}},
                  .descriptor = file.get(),
                  .timeout = kWorkerStartTimeout})
          .check();
      return process;
    } catch (const Error& error) {
      if (pretrained_runtime().empty()) {
        throw missing_runtime("this machine cannot run pretrained models");
      }
      const auto* const lost = dynamic_cast<const worker::WorkerLost*>(&error);
      if (lost == nullptr || lost->timed_out() || attempt == kWorkerAttempts) {
        throw Error(error.code(),
                    fmt::format("cannot load the pretrained network: {}", error.what()));
      }
      log_worker_failure(error.what());
    }
  }
}

/// Validates a response and copies its payload to `values`.
std::optional<RowError> read_output(const worker::Response& response,
                                    BackboneOutput output,
                                    std::span<float> values) {
  if (response.text("kind") == "invalid") {
    const std::string reason = response.text("reason");
    return reason == "too_large"     ? RowError::kTooLarge
           : reason == "not_finite"  ? RowError::kOverflow
           : reason == "pixel_range" ? RowError::kPixelRange
                                     : RowError::kUnreadable;
  }
  if (response.payload.size() != values.size_bytes()) {
    const std::string error = response.text("error");
    throw worker::WorkerLost(
        error.empty() ? "sent an output of the wrong size" : "failed: " + error, false);
  }
  std::memcpy(values.data(), response.payload.data(), values.size_bytes());
  const auto is_valid = [&](float value) {
    return output == BackboneOutput::kEmbedding ? std::isfinite(value)
                                                : !std::signbit(value) && value <= 1;
  };
  if (!std::ranges::all_of(values, is_valid)) {
    std::ranges::fill(values, 0.0F);
    return RowError::kOverflow;
  }
  return std::nullopt;
}

std::optional<RowWarning> read_warning(const worker::Response& response) {
  for (const auto& [name, warning] : {std::pair("truncated", RowWarning::kTruncated),
                                      std::pair("rescaled", RowWarning::kRescaled),
                                      std::pair("contrast_lost", RowWarning::kContrastLost)}) {
    if (response.text("warning") == name) {
      return warning;
    }
  }
  return std::nullopt;
}

}  // namespace

Duration item_timeout() {
  constexpr double kSecondsMax = 86'400;
  const char* const text = ::secure_getenv("GRADMILL_ITEM_TIMEOUT");
  const double seconds =
      text == nullptr || *text == '\0' ? 60 : parse_real<double>(text).value_or(0);
  if (seconds <= 0 || seconds > kSecondsMax) {
    throw invalid_input("GRADMILL_ITEM_TIMEOUT must be a positive number of seconds, up to 86400");
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

Error missing_runtime(const std::string& cause) {
  return {
      ErrorCode::kFailed,
      fmt::format(
          "{}; run {}, or set GRADMILL_PYTHON to a Python that has it", cause, kInstallPretrained)};
}

BackboneRunner::Session::Session(const BackboneRunner& runner,
                                 ImageFit fit,
                                 const std::stop_token& stop)
    : lease_(worker::WorkerPool::shared(), runner.factory_, stop), fit_(fit), stop_(stop) {}

std::optional<RowError> BackboneRunner::Session::run(BackboneOutput output,
                                                     const ItemView& item,
                                                     std::span<float> values) {
  if (item.error) {
    return item.error;
  }
  const worker::Request request = {
      .header = {{"op", output == BackboneOutput::kEmbedding ? "embed" : "classify"},
                 {"whole", fit_ == ImageFit::kWhole}},
      .payload = item.bytes,
      .timeout = timeout_,
      .stop = stop_};
  for (int attempt = 0; attempt < kWorkerAttempts; ++attempt) {
    if (stop_.stop_requested()) {
      throw Error(ErrorCode::kCancelled, "the prediction was cancelled");
    }
    worker::WorkerProcess& process = lease_.process();
    try {
      const worker::Response response = process.call(request);
      warning_ = read_warning(response).value_or(warning_);
      return read_output(response, output, values);
    } catch (const worker::WorkerLost& lost) {
      log_worker_failure(lost.what());
      if (lost.timed_out()) {
        return RowError::kTimedOut;
      }
    }
  }
  return RowError::kCrashed;
}

std::shared_ptr<const BackboneRunner> BackboneRunner::shared(const formats::ModelFile& file) {
  static std::mutex mutex;
  static std::vector<std::weak_ptr<const BackboneRunner>> runners;
  const std::lock_guard lock(mutex);
  std::erase_if(runners, [](const auto& runner) { return runner.expired(); });
  for (const auto& known : runners) {
    // The digest in the description is only a claim. Trusting it would let one model replace the
    // network of another.
    if (auto runner = known.lock(); runner != nullptr &&
                                    runner->description_ == file.metadata_value("backbone") &&
                                    runner->backbone_.tensors == file.backbone->tensors) {
      return runner;
    }
  }
  auto runner = std::make_shared<const BackboneRunner>(file);
  runners.push_back(runner);
  return runner;
}

BackboneRunner::BackboneRunner(const formats::ModelFile& file)
    : backbone_(*file.backbone),
      description_(file.metadata_value("backbone")),
      factory_([this] { return start_loaded_worker(backbone_.file); }) {}

BackboneRunner::~BackboneRunner() { worker::WorkerPool::shared().evict(factory_); }

}  // namespace gradmill::model
