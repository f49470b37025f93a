#include "model/pretrained/torch_trainer.h"

#include <fmt/core.h>

#include "base/stop.h"
#include "ml/parameter_bytes.h"
#include "worker/worker_pool.h"

namespace gradmill::model {
namespace {

/// It only has to end a worker that hangs, and the largest batch takes many minutes.
constexpr std::chrono::hours kTrainingCallTimeout{1};

const worker::WorkerFactory& training_workers() {
  static const worker::WorkerFactory factory = [] {
    std::vector<std::string> command = worker::python_command("gradmill.worker");
    command.emplace_back("--training");
    return std::make_unique<worker::WorkerProcess>(std::move(command));
  };
  return factory;
}

/// The other side is python/gradmill/worker/training.py.
class TorchTrainer final : public ml::NetworkTrainer {
 public:
  TorchTrainer(ml::CnnConfig config, int threads, const std::stop_token& stop)
      : config_(std::move(config)),
        threads_(threads),
        stop_(stop),
        lease_(worker::WorkerPool::shared(), training_workers(), stop) {}

  void load_weights(std::string_view file) override {
    const nlohmann::json settings = {{"architecture", config_.architecture},
                                     {"image_size", config_.image_size},
                                     {"classes", config_.classes},
                                     {"mean", config_.mean},
                                     {"deviation", config_.deviation},
                                     {"augmentation", config_.augmentation},
                                     {"weight_decay", config_.weight_decay},
                                     {"label_smoothing", config_.label_smoothing},
                                     {"seed", config_.seed},
                                     {"threads", threads_}};
    call("load_weights", file, {{"settings", settings}});
  }
  void load_optimizer_state(std::string_view file) override { call("load_optimizer_state", file); }
  std::string weights() override { return call("weights"); }
  std::string optimizer_state() override { return call("optimizer_state"); }

  std::string features(const ml::Examples& images) override {
    return floats(call("features", images.values), images.labels.size() * config_.features());
  }
  std::string logits(const ml::Examples& images) override {
    return floats(call("logits", images.values), images.labels.size() * config_.classes);
  }

  void adapt_statistics(const ml::Examples& images) override {
    call("adapt_statistics", images.values);
  }
  void fit_head(const ml::Examples& rows) override {
    call("fit_head", rows.values, {{"labels", rows.labels}, {"weights", rows.weights}});
  }

  ml::TrainingTotals step(const ml::Examples& images,
                          double learning_rate,
                          std::uint32_t seed) override {
    const nlohmann::json arguments = {{"labels", images.labels},
                                      {"weights", images.weights},
                                      {"learning_rate", learning_rate},
                                      {"seed", seed}};
    const auto sums = ml::parameters_from<float>(floats(call("step", images.values, arguments), 2));
    return {sums[0], sums[1], static_cast<double>(images.labels.size())};
  }

  std::string head() override { return floats(call("head"), config_.head_size()); }
  std::string backbone() override {
    // The source must differ from the original's, for which this network cannot stand in.
    const std::string source =
        config_.is_pretrained() ? "fine-tuned " + config_.source : config_.architecture;
    return call("backbone", "", {{"source", source}});
  }

 private:
  static std::string floats(std::string payload, std::uint64_t count) {
    if (payload.size() != count * sizeof(float)) {
      throw worker::WorkerLost("sent an output of the wrong size");
    }
    return payload;
  }

  std::string call(const char* operation,
                   std::string_view payload = "",
                   nlohmann::json header = {}) {
    throw_if_stopped(stop_);
    header["op"] = operation;
    const std::string remedy = fmt::format(
        "use a smaller image size than {}, a smaller batch size than {}, or fewer threads",
        config_.image_size,
        config_.batch_size);
    try {
      worker::Response response = process_.call(
          {.header = header, .payload = payload, .timeout = kTrainingCallTimeout, .stop = stop_});
      if (response.is_out_of_memory()) {
        throw Error(ErrorCode::kFailed, "a batch does not fit in memory; " + remedy);
      }
      response.check();
      return std::move(response.payload);
    } catch (const worker::WorkerLost& lost) {
      throw Error(ErrorCode::kFailed,
                  fmt::format("{}; if it ran out of memory, {}", lost.what(), remedy));
    }
  }

  const ml::CnnConfig config_;
  const int threads_;
  const std::stop_token stop_;
  worker::WorkerPool::Lease lease_;
  worker::WorkerProcess& process_ = lease_.process();  // A replacement would lack the network.
};

}  // namespace

std::unique_ptr<ml::NetworkTrainer> open_torch_trainer(const ml::CnnConfig& config,
                                                       int threads,
                                                       const std::stop_token& stop) {
  return std::make_unique<TorchTrainer>(config, threads, stop);
}

}  // namespace gradmill::model
