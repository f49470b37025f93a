#include "coordinator/scheduler/node_partition.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <vector>

namespace gradmill::coordinator::sched {
namespace {

struct Allotment {
  JobNumber job = 0;
  double quota = 0;
  std::size_t nodes = 1;

  [[nodiscard]] double remainder() const { return quota - static_cast<double>(nodes); }
};

std::vector<Allotment> apportion(std::size_t nodes, const std::map<JobNumber, double>& demands) {
  double total = 0;
  for (const auto& [job, demand] : demands) {
    total += demand;
  }
  std::vector<Allotment> allotments;
  allotments.reserve(demands.size());
  for (const auto& [job, demand] : demands) {
    allotments.push_back({job, static_cast<double>(nodes) * demand / total});
  }
  for (std::size_t given = allotments.size(); given < nodes; ++given) {
    ++std::ranges::max_element(allotments, {}, &Allotment::remainder)->nodes;
  }
  return allotments;
}

}  // namespace

Partition partition_nodes(const std::vector<NodeId>& nodes,
                          const std::map<JobNumber, double>& demands,
                          const Partition& previous) {
  Partition partition;
  if (nodes.empty() || demands.empty()) {
    return partition;
  }
  const std::vector<Allotment> allotments = apportion(nodes.size(), demands);
  std::set<NodeId> unassigned(nodes.begin(), nodes.end());
  for (const Allotment& allotment : allotments) {
    std::vector<NodeId>& assigned = partition[allotment.job];
    if (const auto before = previous.find(allotment.job); before != previous.end()) {
      for (const NodeId node : before->second) {
        if (assigned.size() < allotment.nodes && unassigned.erase(node) > 0) {
          assigned.push_back(node);
        }
      }
    }
  }
  for (const Allotment& allotment : allotments) {
    std::vector<NodeId>& assigned = partition[allotment.job];
    while (assigned.size() < allotment.nodes) {
      if (unassigned.empty()) {
        unassigned.insert(nodes.begin(), nodes.end());
      }
      assigned.push_back(unassigned.extract(unassigned.begin()).value());
    }
    std::ranges::sort(assigned);
  }
  return partition;
}

}  // namespace gradmill::coordinator::sched
