#include "coordinator/access/access_list.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

#include "base/error.h"
#include "wire/description.h"

namespace gradmill::coordinator {
namespace {

constexpr auto kCalls = std::to_array<CallRule>({
    {"hello", Right::kConnect, false},
    {"submitJob", Right::kOperate},  // The response reveals which data is stored.
    {"followJob", Right::kView},
    {"controlJob", Right::kOperate},
    {"listJobs", Right::kView},
    {"getJob", Right::kView},
    {"explainJob", Right::kView},
    {"jobModel", Right::kView},
    {"setScheduling", Right::kOperate},
    {"getScheduling", Right::kView},
    {"jobLogs", Right::kView},
    {"jobPredictions", Right::kView},
    {"annotateJob", Right::kOperate},
    {"setBatchRows", Right::kOperate},
    {"jobStatistics", Right::kView},
    {"deleteJob", Right::kOperate},
    {"collectGarbage", Right::kOperate},
    {"listModels", Right::kView},
    {"getModel", Right::kView},
    {"modelStatistics", Right::kView},
    {"importModel", Right::kOperate},
    {"promoteModel", Right::kOperate},
    {"rollbackModel", Right::kOperate},
    {"deleteModel", Right::kOperate},
    {"join", Right::kJoin, false},
    {"enroll", Right::kEnroll, false},
    {"renewCertificate", Right::kEnroll, false},
    {"logOut", Right::kView, false},
    {"createJoinToken", Right::kAdminister},
    {"listCredentials", Right::kAdminister},
    {"revokeCredential", Right::kAdminister},
    {"addNode", Right::kOperate},
    {"removeNode", Right::kOperate},
    {"listNodes", Right::kView},
    {"getCoordinator", Right::kView},
    {"setFaults", Right::kOperate, false},
    {"listFaults", Right::kView, false},
    {"servedModel", Right::kView},
    {"putRows", Right::kView},
    {"predict", Right::kView},
    {"putBlob", Right::kOperate},
    {"getBlob", Right::kView},  // For results. Input data requires kOperate.
    {"putFileChunk", Right::kOperate},
    {"getFileChunk", Right::kOperate},
    {"listObjects", Right::kOperate},
    {"readObject", Right::kOperate},
    {"commitFiles", Right::kOperate},
    {"getFiles", Right::kOperate},
    {"listFiles", Right::kView},
    {"listFileVersions", Right::kView},
    {"deleteFiles", Right::kOperate},
    {"locateFile", Right::kOperate},
    {"addUser", Right::kAdminister},
    {"changeUser", Right::kAdminister},
    {"deleteUser", Right::kAdminister},
    {"listUsers", Right::kAdminister},
    // Only in the HTTP API.
    {"getPage", Right::kNone},
    {"getOpenApi", Right::kNone},
    {"getKeys", Right::kNone},
    {"getHealth", Right::kNone},
    {"getSession", Right::kNone},
    {"signIn", Right::kNone},
    {"signOut", Right::kView},
    {"changePassword", Right::kView},
    {"listTokens", Right::kView},
    {"addToken", Right::kView},
    {"revokeToken", Right::kView},
    {"followEvents", Right::kView},
    {"getTimeline", Right::kView},
    {"getMetrics", Right::kView},
    {"getModelFile", Right::kView},
    {"listData", Right::kOperate},
    {"uploadData", Right::kOperate},
    {"describeData", Right::kOperate},
    {"deleteData", Right::kOperate},
    {"evaluateModels", Right::kOperate},
    {"modelResiduals", Right::kView},
    {"modelCurves", Right::kView},
    {"modelImportance", Right::kView},
    {"modelExample", Right::kOperate},
    {"modelDependence", Right::kOperate},
    {"jobTable", Right::kOperate},
    {"jobItems", Right::kOperate},
    {"getPreparation", Right::kOperate},
    {"setPolicy", Right::kOperate},
    {"listAudit", Right::kAdminister},
});

[[noreturn]] void refuse(const std::string& why) { throw Error(ErrorCode::kNotAllowed, why); }

std::string what_it_takes(Right right) {
  return "this operation requires the role " +
         (right == Right::kView ? "viewer or operator" : wire::enum_name(role_with(right)));
}

}  // namespace

Role role_called(std::string_view word) {
  for (const auto& [value, name] : wire::enumerator_names("UserRole")) {
    if (name == word) {
      return static_cast<Role>(value);
    }
  }
  return Role::UNKNOWN;
}

Role role_with(Right right) {
  switch (right) {
    case Right::kNone:
      return Role::UNKNOWN;
    case Right::kConnect:
    case Right::kEnroll:
    case Right::kView:
      return Role::VIEWER;
    case Right::kOperate:
      return Role::OPERATOR;
    default:
      return Role::ADMIN;
  }
}

void check_role(const std::string& user, Role role, Right right) {
  if (role < role_with(right)) {
    refuse(
        fmt::format("'{}' has the role {}; {}", user, wire::enum_name(role), what_it_takes(right)));
  }
}

const CallRule* rule_of(std::string_view method) {
  const auto* const found = std::find_if(
      kCalls.begin(), kCalls.end(), [&](const CallRule& rule) { return rule.method == method; });
  return found == kCalls.end() ? nullptr : found;
}

AccessList::AccessList(const std::vector<std::string>& nodes, const std::vector<std::string>& users)
    : nodes_(nodes.begin(), nodes.end()) {
  for (const std::string& user : users) {
    const std::size_t equals = user.rfind('=');
    const std::string name = user.substr(0, equals);
    const Role role = role_called(equals == std::string::npos ? "" : user.substr(equals + 1));
    if (name.empty() || role == Role::UNKNOWN) {
      throw invalid_input("--tls-users: '" + user +
                          "' must be NAME=viewer, NAME=operator or NAME=admin");
    }
    if (!users_.emplace(name, role).second) {
      throw invalid_input("--tls-users: '" + name + "' is listed twice");
    }
  }
}

void AccessList::check(const std::string& name, Right right) const {
  const auto user = users_.find(name);
  const bool is_node = nodes_.contains(name);
  if (!is_node && user == users_.end()) {
    refuse("unknown certificate name '" + name +
           "'; add it to the coordinator's --tls-users or --tls-nodes");
  }
  if (right == Right::kConnect || right == Right::kEnroll) {
    return;
  }
  if (right == Right::kJoin) {
    if (!is_node) {
      refuse("'" + name + "' may not join as a node; add it to the coordinator's --tls-nodes");
    }
    return;
  }
  if (user == users_.end()) {
    refuse("'" + name + "' is a node; " + what_it_takes(right));
  }
  check_role(name, user->second, right);
}

bool AccessList::is_operator(const std::string& name) const {
  const auto user = users_.find(name);
  return user != users_.end() && user->second >= Role::OPERATOR;
}

}  // namespace gradmill::coordinator
