// A coordinator with an in-memory job store: the baseline for measuring the cost of durability.
//
// Usage: forgetful_coordinator PORT POLICY. Reads compute_nodes.txt from the working directory and
// ignores further options.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/formats/node_list.h"
#include "base/program/process.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/adapter/thrift_node_link.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/memory_accounts.h"
#include "coordinator/service/memory_store.h"
#include "coordinator/service/temporary_file_store.h"
#include "coordinator/serving/registered_models.h"
#include "net/rpc/server.h"

namespace gradmill::coordinator {
namespace {

constexpr const char* kNodes = "compute_nodes.txt";
constexpr std::size_t kNodeListBytesMax = std::size_t{1} << 20U;

int serve(const std::vector<std::string>& words) {
  program::keep_freed_memory();
  const formats::NodeList list =
      formats::parse_node_list(read_file(kNodes, kNodeListBytesMax), kNodes);
  MemoryStore store;
  MemoryAccounts users;
  const TemporaryFileStore files;
  StoredState state = store.load();
  const NodeLinkFactories links =
      make_thrift_node_links({.coordinator = state.coordinator, .epoch = state.epoch});
  std::optional<Coordinator> coordinator;
  rpc::ServerOptions options;
  options.name = "coordinator";
  options.address = {"127.0.0.1", static_cast<std::uint16_t>(std::stoi(words.at(0)))};
  const FaultRelay no_faults([] { return std::vector<NodeMember>(); }, links.for_tasks, nullptr);
  std::optional<RegisteredModels> models;
  std::optional<RemotePredictor> predictor;
  rpc::Server server(
      options,
      make_coordinator_handlers(
          [&] {
            return CoordinatorParts{
                *coordinator, no_faults, *predictor, users.accounts, users.audit, files.get()};
          },
          options.clients_max));
  coordinator.emplace(CoordinatorOptions{},
                      make_policy(words.at(1), 1),
                      list.nodes,
                      links.for_tasks,
                      store,
                      std::move(state));
  models.emplace(*coordinator);
  predictor.emplace(PredictorOptions{}, links.for_predictions, *models);
  coordinator->set_node_listener(*predictor);
  coordinator->start();
  server.start();
  program::announce_listening({options.address.host, server.port()});
  program::wait_for_stop_signal();
  coordinator->stop();
  predictor->stop();
  return server.stop() ? 0 : 1;
}

}  // namespace
}  // namespace gradmill::coordinator

int main(int argc, char** argv) {
  return gradmill::program::run_program(
      "coordinator", [&] { return gradmill::coordinator::serve({argv + 1, argv + argc}); });
}
