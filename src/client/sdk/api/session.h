// The connection behind one call of the public Client.
#pragma once

#include <memory>
#include <stop_token>

#include "client/sdk/link/coordinator_client.h"
#include "gradmill/client.h"

namespace gradmill::client {

/// Throws Error(kInvalidInput) if the options are invalid. Does no I/O.
void check_client_options(const ClientOptions& options);

/// Owns a CoordinatorClient and its parts. Not thread-safe.
class Session {
 public:
  /// `options` must be valid and outlive the session. Throws Error(kInvalidInput) if the TLS files
  /// cannot be loaded.
  explicit Session(const ClientOptions& options);

  /// Connects and returns work(CoordinatorClient&). Throws as gradmill::Client documents.
  template <class Work>
  auto run(const std::stop_token& stop, const Work& work) {
    const std::stop_callback on_stop(stop, [this] { link_.interrupt(); });
    try {
      connect();
      return work(link_);
    } catch (const Error&) {
      if (stop.stop_requested()) {
        throw Error(ErrorCode::kCancelled, "the call to the cluster was cancelled");
      }
      throw;
    }
  }

 private:
  void connect();

  const ClientOptions& options_;
  const std::unique_ptr<CallChannel> channel_;
  const std::unique_ptr<RetryTimer> timer_;
  CoordinatorClient link_;
};

}  // namespace gradmill::client
