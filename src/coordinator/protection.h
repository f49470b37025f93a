// The TLS configuration of the coordinator's servers and of its connections to nodes.
#pragma once

#include <functional>
#include <memory>

#include "base/program/process.h"
#include "coordinator/access/access_list.h"
#include "coordinator/access/enrollments.h"
#include "coordinator/command_line/command_line.h"
#include "net/rpc/tls.h"

namespace gradmill::coordinator {

/// TLS contexts and the certificate allowlist. All pointers are null without TLS. With --auto-tls,
/// AutoTls fills the contexts, and Enrollments replaces the allowlist.
struct Protection {
  std::shared_ptr<rpc::TlsContext> context;
  std::shared_ptr<rpc::TlsContext> of_page;
  std::shared_ptr<const AccessList> access;
  rpc::ClientTls to_nodes;
  std::function<void()> on_hangup = program::ignore_hangup;
};

/// Loads the certificates that `request` names. Throws Error(kInvalidInput) if they are unusable.
[[nodiscard]] Protection protection_of(const ServeRequest& request);

/// Returns the settings for calls to nodes. `enrollments` may be null, and must outlive the calls.
[[nodiscard]] rpc::ClientTls tls_to_nodes(const Protection& protection,
                                          const Enrollments* enrollments);

}  // namespace gradmill::coordinator
