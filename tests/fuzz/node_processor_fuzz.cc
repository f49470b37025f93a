// The input is a connection to a compute node. See connection.h.
#include <algorithm>
#include <memory>

#include <spdlog/spdlog.h>

#include "compute_node/adapter/node_handler.h"
#include "compute_node/worker/worker.h"
#include "fuzz/connection.h"
#include "fuzz/target.h"
#include "net/faults/fault_injector.h"

namespace gradmill::node {
namespace {

void check_input(std::string_view input) {
  static std::unique_ptr<Worker> worker;
  static std::unique_ptr<faults::FaultInjector> injector;
  static const auto handlers = make_node_handlers([] { return NodeParts{*worker, &*injector}; });
  if (worker == nullptr) {
    spdlog::set_level(spdlog::level::off);
    const WorkerOptions options{.load_delay = std::chrono::milliseconds(1),
                                .cache = {.disk_bytes = 1 << 20, .memory_bytes = 1 << 20},
                                .sample_cache_bytes = 1 << 20,
                                .model_cache_bytes = 1 << 20};
    injector = std::make_unique<faults::FaultInjector>(1, "fuzz");
    worker = std::make_unique<Worker>(options, LoadSimulation(0, 1, "fuzz"));
  }
  const std::vector<fuzz::DecodedReply> responses = fuzz::serve(*handlers, input);
  // Every other successful call changes the worker's state.
  const bool is_as_before = std::all_of(responses.begin(), responses.end(), [](const auto& answer) {
    return !answer.is_success || answer.method == "hello";
  });
  if (!is_as_before) {
    worker.reset();
  }
}

}  // namespace
}  // namespace gradmill::node

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gradmill::node::check_input(gradmill::fuzz::text_of(data, size));
  return 0;
}
