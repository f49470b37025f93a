#include "client/report/ensemble_profile.h"

#include <map>
#include <ostream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "client/report/json_output.h"
#include "client/report/table.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

const char* advice_for_fits(std::size_t fits) {
  return fits == 1
             ? "A single fit uses one slot, unless it runs with --strategy rounds."
             : "The networks train in parallel, so more slots help, up to one slot per network.";
}

void add_fit(NodeProfile& node, const wire::TaskReport& task) {
  ++node.tasks;
  node.compute += task.compute;
  node.transfer += task.transfer;
}

/// Sums the compute and transfer times per node. Rates, shares and waiting times stay zero.
JobProfile compute_ensemble_profile(const std::vector<wire::RoundReport>& fits) {
  std::map<std::string, NodeProfile> totals;
  for (const wire::RoundReport& fit : fits) {
    for (const wire::TaskReport& task : fit.tasks) {
      totals[task.node].node = task.node;
      add_fit(totals[task.node], task);
    }
  }
  JobProfile profile;
  for (const wire::RoundReport& fit : fits) {
    profile.seconds += fit.seconds;  // The time since the previous fit's report.
    profile.aggregate += fit.aggregate;
    profile.validate += fit.validate;
  }
  for (const auto& [address, total] : totals) {
    profile.nodes.push_back(total);
  }
  return profile;
}

struct SlotTime {
  double compute = 0;
  double transfer = 0;
  double parallelism = 0;  // The mean number of busy slots.
};

SlotTime slot_time_of(const JobProfile& profile) {
  SlotTime total;
  for (const NodeProfile& node : profile.nodes) {
    total.compute += node.compute;
    total.transfer += node.transfer;
  }
  total.parallelism = profile.seconds > 0 ? (total.compute + total.transfer) / profile.seconds : 0;
  return total;
}

nlohmann::ordered_json ensemble_to_json(const std::string& job,
                                        const std::vector<wire::RoundReport>& fits,
                                        const JobProfile& profile) {
  const SlotTime total = slot_time_of(profile);
  nlohmann::ordered_json json = {{"job_id", job},
                                 {"seconds", profile.seconds},
                                 {"compute", total.compute},
                                 {"transfer", total.transfer},
                                 {"parallelism", total.parallelism},
                                 {"aggregate", profile.aggregate},
                                 {"validate", profile.validate},
                                 {"advice", advice_for_fits(fits.size())},
                                 {"nodes", nlohmann::ordered_json::array()},
                                 {"fits", nlohmann::ordered_json::array()}};
  for (const NodeProfile& node : profile.nodes) {
    json["nodes"].push_back({{"node", node.node},
                             {"tasks", node.tasks},
                             {"compute", node.compute},
                             {"transfer", node.transfer}});
  }
  for (const wire::RoundReport& fit : fits) {
    for (const wire::TaskReport& task : fit.tasks) {
      json["fits"].push_back({{"fit", fit.round},
                              {"node", task.node},
                              {"best_epoch", task.epochs},
                              {"queued", task.wait},
                              {"compute", task.compute},
                              {"transfer", task.transfer},
                              {"curve", wire::to_json(task).at("curve")}});
    }
  }
  return json;
}

}  // namespace

void write_ensemble_profile(std::ostream& to,
                            const std::string& job,
                            const std::vector<wire::RoundReport>& fits,
                            Format format) {
  const JobProfile profile = compute_ensemble_profile(fits);
  if (format == Format::kJson) {
    write_json(to, ensemble_to_json(job, fits, profile));
    return;
  }
  const auto text = [](double seconds) { return fmt::format("{:.3f}", seconds); };
  constexpr auto kRight = Table::Align::kRight;
  Table table = {{"FIT", kRight},
                 {"NODE"},
                 {"BEST EPOCH", kRight},
                 {"QUEUED", kRight},
                 {"COMPUTE", kRight},
                 {"TRANSFER", kRight}};
  for (const wire::RoundReport& fit : fits) {
    for (const wire::TaskReport& task : fit.tasks) {
      table.add({std::to_string(fit.round),
                 task.node,
                 std::to_string(task.epochs),
                 text(task.wait),
                 text(task.compute),
                 text(task.transfer)});
    }
  }
  for (const NodeProfile& node : profile.nodes) {
    table.add({"all", node.node, "", "", text(node.compute), text(node.transfer)});
  }
  table.write(to);
  const SlotTime total = slot_time_of(profile);
  to << fmt::format(
            "{:.2f} s of compute + {:.2f} s of transfer = {:.2f} s elapsed x {:.2f} busy slots\n",
            total.compute,
            total.transfer,
            profile.seconds,
            total.parallelism)
     << advice_for_fits(fits.size()) << '\n'
     << std::flush;
}

}  // namespace gradmill::client
