// Runs a pretrained network in worker processes, and confines their failures to single items.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <utility>

#include "model/formats/model_file.h"
#include "protocol/items.h"
#include "worker/worker_pool.h"

namespace gradmill::model {

/// The time limit for starting a worker and loading its network.
inline constexpr std::chrono::seconds kWorkerStartTimeout{120};

/// Returns the time limit per item: GRADMILL_ITEM_TIMEOUT seconds, by default 60. Throws
/// Error(kInvalidInput) if the variable is invalid.
[[nodiscard]] Duration item_timeout();

/// Returns the error for a machine without the Python packages, with the install command.
[[nodiscard]] Error missing_runtime(const std::string& cause);

enum class BackboneOutput { kProbabilities, kEmbedding };

/// A network and its workers, which start on demand and end with the runner. Thread-safe.
class BackboneRunner {
 public:
  /// Uses one worker for a series of items. Not thread-safe.
  class Session {
   public:
    /// Throws Error(kCancelled).
    Session(const BackboneRunner& runner, ImageFit fit, const std::stop_token& stop);

    /// Fills `values` with the finite output for an item, or returns the item's error. Retries once
    /// after a crash. Throws Error if it is cancelled or no worker can load the network.
    [[nodiscard]] std::optional<RowError> run(BackboneOutput output,
                                              const ItemView& item,
                                              std::span<float> values);

    /// Returns the latest warning about an item since the previous call.
    [[nodiscard]] RowWarning take_warning() { return std::exchange(warning_, RowWarning::kNone); }

   private:
    worker::WorkerPool::Lease lease_;
    ImageFit fit_;
    RowWarning warning_ = RowWarning::kNone;
    std::stop_token stop_;
    Duration timeout_ = item_timeout();
  };

  /// Returns the runner of the backbone in `file`. Models with equal backbones share one runner.
  [[nodiscard]] static std::shared_ptr<const BackboneRunner> shared(const formats::ModelFile& file);

  explicit BackboneRunner(const formats::ModelFile& file);
  BackboneRunner(const BackboneRunner&) = delete;
  BackboneRunner& operator=(const BackboneRunner&) = delete;
  ~BackboneRunner();

  /// Returns the size of the model file.
  [[nodiscard]] std::size_t bytes() const { return backbone_.file->size(); }

 private:
  formats::Backbone backbone_;
  std::string description_;  // The file's metadata on the backbone, including its preprocessing.
  worker::WorkerFactory factory_;
};

}  // namespace gradmill::model
