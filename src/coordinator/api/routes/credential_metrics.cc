#include "coordinator/api/routes/credential_metrics.h"

#include <algorithm>
#include <map>

#include "base/utc_time.h"
#include "coordinator/access/enrollments.h"
#include "serving/rest/metric_families.h"

namespace gradmill::coordinator::web {
namespace {

/// Tokens with at most this lifetime are meant to expire.
constexpr std::chrono::milliseconds kTemporaryTokenLifetime = std::chrono::days(14);

/// The earliest expiry of each kind, in Unix milliseconds.
struct NextExpiries {
  std::map<std::string, std::int64_t> by_kind;

  void add(const char* kind, std::int64_t expires) {
    std::int64_t& next = by_kind.try_emplace(kind, expires).first->second;
    next = std::min(next, expires);
  }

  void add_tokens(const char* kind, const auto& tokens) {
    for (const auto& token : tokens) {
      if (token.expires >
          std::max(wall_now_ms(), token.created + kTemporaryTokenLifetime.count())) {
        add(kind, token.expires);
      }
    }
  }

  /// Ignores the certificates that departed or reinstalled nodes have left behind.
  void add_nodes(const std::vector<wire::Credential>& certificates,
                 const std::vector<NodeMember>& members) {
    std::map<std::string, std::int64_t> latest;
    for (const wire::Credential& certificate : certificates) {
      latest[certificate.node] = std::max(latest[certificate.node], certificate.expires);
    }
    for (const NodeMember& member : members) {
      if (member.state == NodeState::kAlive && latest.contains(member.address.text())) {
        add("node", latest.at(member.address.text()));
      }
    }
  }
};

}  // namespace

std::string credential_metrics(Backend& backend) {
  NextExpiries next;
  next.add_tokens("api_token", backend.accounts.tokens({.role = Role::ADMIN}));
  if (backend.tls != nullptr) {
    next.add("coordinator", backend.tls->expires_ms());
  }
  if (backend.enrollments != nullptr) {
    next.add("ca", pki::inspect(backend.enrollments->ca_certificate()).expires_ms);
    const wire::CredentialList issued = backend.enrollments->list();
    next.add_tokens("join_token", issued.tokens);
    next.add_nodes(issued.nodes, backend.coordinator.membership().members());
    for (const wire::Credential& login : issued.logins) {
      next.add("login", login.expires);
    }
  }
  rest::MetricFamilies all;
  for (const auto& [kind, expires] : next.by_kind) {
    all.add("credential_expiry_timestamp_seconds",
            "Unix time at which the next credential of this kind expires.",
            {{"kind", kind}},
            static_cast<double>(expires) / 1000);
  }
  all.add("anonymous_refusals_total",
          "Refused calls of unauthenticated peers, on both ports.",
          {},
          static_cast<double>(backend.audit.anonymous_refusals()));
  return all.text();
}

}  // namespace gradmill::coordinator::web
