#include "model/pretrained/backbone_runner.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/event_log.h"
#include "base/mapped_file.h"
#include "base/number.h"
#include "base/stop.h"
#include "model/pretrained/runtime.h"

namespace gradmill::model {
namespace {

using LossCause = worker::WorkerLost::Cause;

constexpr int kWorkerAttempts = 2;
constexpr std::size_t kBatchedTextBytesMax = 1024;  // Longer texts gain nothing from batching.
constexpr std::size_t kGroupedTextsMax = 4096;      // Bounds the size and the time of one request.

// Items that every healthy worker can process. The image is a PNG file of one black pixel.
constexpr std::string_view kControlText = "a";
constexpr std::string_view kControlImage(
    "\x89\x50\x4e\x47\x0d\x0a\x1a\x0a\x00\x00\x00\x0d\x49\x48\x44\x52\x00\x00\x00\x01\x00\x00\x00"
    "\x01\x08\x00\x00\x00\x00\x3a\x7e\x9b\x55\x00\x00\x00\x0a\x49\x44\x41\x54\x78\x9c\x63\x60\x00"
    "\x00\x00\x02\x00\x01\x48\xaf\xa4\x71\x00\x00\x00\x00\x49\x45\x4e\x44\xae\x42\x60\x82",
    67);

const char* operation_name(BackboneOutput output) {
  return output == BackboneOutput::kEmbedding ? "embed" : "classify";
}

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
      if (lost == nullptr || lost->cause() == LossCause::kTimeout || attempt == kWorkerAttempts) {
        throw Error(error.code(),
                    fmt::format("cannot load the pretrained network: {}", error.what()));
      }
      log_worker_failure(error.what());
    }
  }
}

/// Fills `values` from `bytes`. If a value is impossible, zeroes them all and returns false.
bool copy_if_valid(const char* bytes, BackboneOutput output, std::span<float> values) {
  std::memcpy(values.data(), bytes, values.size_bytes());
  const bool is_valid = std::ranges::all_of(values, [&](float value) {
    return output == BackboneOutput::kEmbedding ? std::isfinite(value)
                                                : !std::signbit(value) && value <= 1;
  });
  if (!is_valid) {
    std::ranges::fill(values, 0.0F);
  }
  return is_valid;
}

/// Returns the item's error, if the response has one. Throws WorkerLost unless it otherwise has
/// `bytes` of output.
std::optional<RowError> item_error(const worker::Response& response, std::size_t bytes) {
  if (response.is_out_of_memory()) {
    log_worker_failure("the worker process ran out of memory");
    return RowError::kOutOfMemory;
  }
  if (response.text("kind") == "invalid") {
    const std::string reason = response.text("reason");
    return reason == "too_large"     ? RowError::kTooLarge
           : reason == "not_finite"  ? RowError::kOverflow
           : reason == "pixel_range" ? RowError::kPixelRange
                                     : RowError::kUnreadable;
  }
  if (response.payload.size() != bytes) {
    const std::string error = response.text("error");
    throw worker::WorkerLost(error.empty() ? "sent an output of the wrong size"
                                           : "failed: " + error);
  }
  return std::nullopt;
}

/// Returns the result of `call` for `item`. If the worker is lost, a new worker tries again. If
/// that is lost too, `control` shows whether the machine can process anything. Throws
/// Error(kFailed) if not.
std::optional<RowError> with_second_attempt(
    std::string_view item,
    std::string_view control,
    const std::function<std::optional<RowError>(std::string_view)>& call) {
  LossCause cause = LossCause::kCrash;
  for (int attempt = 0; attempt < kWorkerAttempts; ++attempt) {
    try {
      return call(item);
    } catch (const worker::WorkerLost& lost) {
      log_worker_failure(lost.what());
      cause = lost.cause();
    }
  }
  try {
    if (cause == LossCause::kMemory || call(control) == RowError::kOutOfMemory) {
      return RowError::kOutOfMemory;
    }
  } catch (const worker::WorkerLost& lost) {
    throw Error(
        ErrorCode::kFailed,
        fmt::format(
            "{}, even on a trivial test input; check the machine's load and its Python packages",
            lost.what()));
  }
  return cause == LossCause::kTimeout ? RowError::kTimedOut : RowError::kCrashed;
}

/// Validates a response and copies its payload to `values`.
std::optional<RowError> read_output(const worker::Response& response,
                                    BackboneOutput output,
                                    std::span<float> values) {
  if (const std::optional<RowError> error = item_error(response, values.size_bytes())) {
    return error;
  }
  return copy_if_valid(response.payload.data(), output, values)
             ? std::nullopt
             : std::optional(RowError::kOverflow);
}

RowWarning read_warning(const worker::Response& response) {
  for (const auto& [name, warning] : {std::pair("truncated", RowWarning::kTruncated),
                                      std::pair("rescaled", RowWarning::kRescaled)}) {
    if (response.text("warning") == name) {
      return warning;
    }
  }
  return RowWarning::kNone;
}

}  // namespace

Duration timeout_from_environment(const std::string& variable, double default_seconds) {
  constexpr double kSecondsMax = 86'400;
  const char* const text = ::secure_getenv(variable.c_str());
  const double seconds =
      text == nullptr || *text == '\0' ? default_seconds : parse_real<double>(text).value_or(0);
  if (seconds <= 0 || seconds > kSecondsMax) {
    throw invalid_input(variable + " must be a positive number of seconds, up to 86400");
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

Duration item_timeout() { return timeout_from_environment("GRADMILL_ITEM_TIMEOUT", 60); }

Error missing_runtime(const std::string& cause) {
  return {
      ErrorCode::kFailed,
      fmt::format(
          "{}; run {}, or set GRADMILL_PYTHON to a Python that has it", cause, kInstallPretrained)};
}

ResizedImage resize_image(std::string_view file, std::uint32_t side, const std::stop_token& stop) {
  static const worker::WorkerFactory factory = [] {
    return std::make_unique<worker::WorkerProcess>();
  };
  throw_if_stopped(stop);
  worker::WorkerPool::Lease lease(worker::WorkerPool::shared(), factory, stop);
  worker::Response response;
  const std::optional<RowError> error =
      with_second_attempt(file, kControlImage, [&](std::string_view item) {
        response = lease.process().call({.header = {{"op", "resize"}, {"size", side}},
                                         .payload = item,
                                         .timeout = item_timeout(),
                                         .stop = stop});
        return item_error(response, std::size_t{3} * side * side);
      });
  return {error ? "" : std::move(response.payload), error, read_warning(response)};
}

BackboneRunner::Session::Session(const BackboneRunner& runner,
                                 ImageFit fit,
                                 const std::stop_token& stop)
    : lease_(worker::WorkerPool::shared(), runner.factory_, stop),
      takes_texts_(runner.backbone_.info.input != InputKind::kImage),
      fit_(fit),
      stop_(stop) {}

void BackboneRunner::Session::run(BackboneOutput output, std::span<BackboneItem> items) {
  std::vector<Group> short_texts(1);
  for (BackboneItem& entry : items) {
    if (entry.item.error) {
      continue;
    }
    if (!takes_texts_ || entry.item.bytes.size() > kBatchedTextBytesMax) {
      entry.item.error = run_alone(output, entry);
    } else if (short_texts.back().size() < kGroupedTextsMax) {
      short_texts.back().push_back(&entry);
    } else {
      short_texts.push_back({&entry});
    }
  }
  for (const Group& texts : short_texts) {
    for (const Group& batch : form_batches(texts)) {
      if (batch.size() == 1 || !run_batch(output, batch)) {
        for (BackboneItem* const entry : batch) {
          entry->item.error = run_alone(output, *entry);
        }
      }
    }
  }
}

auto BackboneRunner::Session::form_batches(const Group& texts) -> std::vector<Group> {
  const std::string numbers = texts.size() > 1 ? try_call("group", texts) : "";
  std::map<std::uint32_t, Group> by_number;
  for (std::uint32_t n = 0; n < texts.size(); ++n) {
    std::uint32_t number = n;
    if (numbers.size() == texts.size() * sizeof number) {
      std::memcpy(&number, &numbers[n * sizeof number], sizeof number);
    }
    by_number[number].push_back(texts[n]);
  }
  std::vector<Group> batches;
  batches.reserve(by_number.size());
  for (auto& [number, batch] : by_number) {
    batches.push_back(std::move(batch));
  }
  return batches;
}

bool BackboneRunner::Session::run_batch(BackboneOutput output, const Group& texts) {
  const std::string rows = try_call(operation_name(output), texts);
  std::string_view rest = rows;
  for (const BackboneItem* const entry : texts) {
    const std::size_t bytes = entry->values.size_bytes();
    if (rest.size() < bytes || !copy_if_valid(rest.data(), output, entry->values)) {
      return false;
    }
    rest.remove_prefix(bytes);
  }
  return rest.empty();
}

std::string BackboneRunner::Session::try_call(const char* operation, const Group& texts) {
  nlohmann::json header = {{"op", operation}};
  std::string payload;
  for (const BackboneItem* const entry : texts) {
    header["sizes"].push_back(entry->item.bytes.size());
    payload += entry->item.bytes;
  }
  try {
    return call(std::move(header), payload).payload;
  } catch (const worker::WorkerLost& lost) {
    log_worker_failure(lost.what());
    return "";
  }
}

worker::Response BackboneRunner::Session::call(nlohmann::json header, std::string_view payload) {
  if (stop_.stop_requested()) {
    throw Error(ErrorCode::kCancelled, "the prediction was cancelled");
  }
  return lease_.process().call(
      {.header = std::move(header), .payload = payload, .timeout = timeout_, .stop = stop_});
}

std::optional<RowError> BackboneRunner::Session::run_alone(BackboneOutput output,
                                                           BackboneItem& entry) {
  const std::string_view control = takes_texts_ ? kControlText : kControlImage;
  return with_second_attempt(entry.item.bytes, control, [&](std::string_view item) {
    const worker::Response response =
        call({{"op", operation_name(output)}, {"whole", fit_ == ImageFit::kWhole}}, item);
    entry.warning = read_warning(response);
    return read_output(response, output, entry.values);
  });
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
