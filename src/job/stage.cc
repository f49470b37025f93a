#include "job/stage.h"

#include <map>
#include <mutex>
#include <ranges>
#include <utility>

#include "base/error.h"
#include "job/task_output.h"

namespace gradmill::job {
namespace {

struct StageRegistry {
  std::mutex mutex;
  std::map<std::string, Stage> stages;
};

StageRegistry& stage_registry() {
  static StageRegistry registry;
  return registry;
}

Stage find_stage(const std::string& name) {
  StageRegistry& registry = stage_registry();
  const std::lock_guard lock(registry.mutex);
  require_input(registry.stages.contains(name), "the task's stage is unknown");
  return registry.stages.at(name);
}

}  // namespace

void register_stage(const std::string& name, Stage stage) {
  StageRegistry& registry = stage_registry();
  const std::lock_guard lock(registry.mutex);
  registry.stages[name] = stage;
}

std::vector<std::string> stage_names() {
  StageRegistry& registry = stage_registry();
  const std::lock_guard lock(registry.mutex);
  return std::ranges::to<std::vector>(std::views::keys(registry.stages));
}

TaskInput stage_input(std::string name, std::string request, std::vector<Blob> attachments) {
  return {.operation = Operation::kStage,
          .weights = make_blob(std::move(request)),
          .attachments = std::move(attachments),
          .stage = std::move(name)};
}

TaskResult run_stage(const TaskInput& input, int threads, const std::stop_token& stop) {
  TaskResult result;
  const auto emit = [&](Payload payload) { result.payloads.push_back(std::move(payload)); };
  result.output = unhashed_blob(
      find_stage(input.stage)({*input.weights.bytes, input.attachments, threads, stop, emit}));
  return result;
}

}  // namespace gradmill::job
