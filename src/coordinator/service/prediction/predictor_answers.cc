// When nodes last answered.
#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include <wire/coordinator_types.h>

#include "coordinator/service/prediction/remote_predictor.h"

namespace gradmill::coordinator {
namespace {

// A node that has failed need not be asked soon again, so that nobody knows whether it still does.
constexpr std::chrono::minutes kFaultIsNews{1};

}  // namespace

void RemotePredictor::tell_of_answers(std::vector<wire::NodeStatus>& nodes) {
  const auto now = std::chrono::steady_clock::now();
  std::map<std::string, TimePoint> answers;  // By host:port.
  std::map<std::string, std::string> faults;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, node] : nodes_) {
      if (node.answered_at != TimePoint{}) {
        answers[node.address.text()] = node.answered_at;
      }
      if (node.failed_at > node.answered_at && now - node.failed_at < kFaultIsNews) {
        faults[node.address.text()] = node.fault;
      }
    }
  }
  for (wire::NodeStatus& node : nodes) {
    if (const auto answer = answers.find(node.node); answer != answers.end()) {
      const double ago = std::chrono::duration<double>(now - answer->second).count();
      node.__set_last_query_seconds_ago(
          node.__isset.last_query_seconds_ago ? std::min(node.last_query_seconds_ago, ago) : ago);
    }
    if (const auto fault = faults.find(node.node); fault != faults.end() && node.trouble.empty()) {
      node.trouble = "fails to predict: " + fault->second;
    }
  }
}

}  // namespace gradmill::coordinator
