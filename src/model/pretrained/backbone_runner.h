// Runs a pretrained network in worker processes, and confines their failures to single items.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "model/formats/model_file.h"
#include "protocol/items.h"
#include "worker/worker_pool.h"

namespace gradmill::model {

/// The time limit for starting a worker and loading its network.
inline constexpr std::chrono::seconds kWorkerStartTimeout{120};

/// Reads a time limit in seconds from an environment variable. Throws Error(kInvalidInput).
[[nodiscard]] Duration timeout_from_environment(const std::string& variable,
                                                double default_seconds);

/// Returns the time limit per item: GRADMILL_ITEM_TIMEOUT seconds, by default 60. Throws
/// Error(kInvalidInput) if the variable is invalid.
[[nodiscard]] Duration item_timeout();

/// Returns the error for a machine without the Python packages, with the install command.
[[nodiscard]] Error missing_runtime(const std::string& cause);

struct ResizedImage {
  std::string pixels{};  ///< Bytes [side, side, 3]; empty after an error.
  std::optional<RowError> error{};
  RowWarning warning = RowWarning::kNone;
};

/// Decodes an image file in a worker, and resizes it without a crop, as a network that gradmill has
/// trained does. Throws Error(kCancelled), or Error(kFailed) if no worker runs. Thread-safe.
[[nodiscard]] ResizedImage resize_image(std::string_view file,
                                        std::uint32_t side,
                                        const std::stop_token& stop);

enum class BackboneOutput { kProbabilities, kEmbedding };

/// An item to run, and its result.
struct BackboneItem {
  ItemView item;            ///< Receives the error, if any. An item that has an error does not run.
  std::span<float> values;  ///< Receives the output, which is finite.
  RowWarning warning = RowWarning::kNone;
};

/// A network and its workers, which start on demand and end with the runner. Thread-safe.
class BackboneRunner {
 public:
  /// Uses one worker for a series of items. Not thread-safe.
  class Session {
   public:
    /// Throws Error(kCancelled).
    Session(const BackboneRunner& runner, ImageFit fit, const std::stop_token& stop);

    /// Fills in the result of each item. Short texts run in batches if that is bit-identical. The
    /// items of a failed batch run alone, where a crash or a timeout is retried once. Throws Error
    /// if it is cancelled or no worker can run the network.
    void run(BackboneOutput output, std::span<BackboneItem> items);

   private:
    using Group = std::vector<BackboneItem*>;

    /// Asks the worker which texts can run together. Returns groups that cover `texts`.
    [[nodiscard]] std::vector<Group> form_batches(const Group& texts);
    /// Returns whether all items have succeeded.
    [[nodiscard]] bool run_batch(BackboneOutput output, const Group& texts);
    [[nodiscard]] std::optional<RowError> run_alone(BackboneOutput output, BackboneItem& entry);
    /// Returns the response's payload, which is empty after any failure of the worker.
    [[nodiscard]] std::string try_call(const char* operation, const Group& texts);
    [[nodiscard]] worker::Response call(nlohmann::json header, std::string_view payload);

    worker::WorkerPool::Lease lease_;
    bool takes_texts_;
    ImageFit fit_;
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
