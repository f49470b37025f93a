#include "client/sdk/api/session.h"

#include <future>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/sdk/adapter/thrift_channel.h"
#include "protocol/job_priority.h"
#include "protocol/model_name.h"
#include "protocol/run_info.h"

namespace gradmill::client {
namespace {

std::vector<Address> coordinator_addresses(const ClientOptions& options) {
  std::vector<Address> addresses;
  for (const std::string& text : options.coordinators) {
    const std::optional<Address> address = parse_address(text);
    if (!address) {
      throw invalid_input("the coordinator address " + quoted_name(text) + " is not HOST:PORT");
    }
    addresses.push_back(*address);
  }
  return addresses;
}

std::unique_ptr<CallChannel> open_session_channel(const ClientOptions& options) {
  std::optional<TlsFiles> tls;
  if (!options.tls_cert.empty()) {
    tls = TlsFiles{options.tls_cert, options.tls_key, options.tls_ca};
  }
  return make_cluster_channel(
      coordinator_addresses(options), tls, options.tls_coordinators, options.own_cluster_only);
}

Error unreachable_cluster(const std::string& cause) {
  return {ErrorCode::kUnreachable,
          cause + "; check the address, or start a cluster with: gradmill up"};
}

}  // namespace

void check_client_options(const ClientOptions& options) {
  if (coordinator_addresses(options).empty()) {
    throw invalid_input(
        "the HOST:PORT of a coordinator is required; specify it, or run gradmill up or gradmill "
        "login");
  }
  if (options.tls_cert.empty() != options.tls_key.empty() ||
      options.tls_cert.empty() != options.tls_ca.empty()) {
    throw invalid_input("TLS needs all of tls_cert, tls_key and tls_ca");
  }
  if (options.reconnect_timeout.count() < 0 || options.reconnect_timeout > std::chrono::weeks(1)) {
    throw invalid_input("reconnect_timeout must be from 0 to one week");
  }
  check_run_info({options.run_name, options.tags, options.note});
  if (!is_valid(JobPriority{.level = options.priority})) {
    throw invalid_input(fmt::format("priority must be from -{0} to {0}", kPriorityMax));
  }
}

Session::Session(const ClientOptions& options)
    : options_(options),
      channel_(open_session_channel(options)),
      timer_(make_retry_timer()),
      link_(*channel_,
            *timer_,
            {.timeout = options.reconnect_timeout,
             .notify = [](const std::string&) {},
             .has_standby = options.coordinators.size() > 1,
             .open_channel = [&options] { return open_session_channel(options); }}) {}

void Session::connect() {
  static constexpr std::chrono::milliseconds kFirstContactTimeout{4500};
  // A call's deadline covers neither name resolution nor the search for the leader.
  std::future<void> handshake = std::async(
      std::launch::async, [this] { channel_->call(kFirstContactTimeout, [](Service&) {}); });
  if (handshake.wait_for(kFirstContactTimeout) == std::future_status::timeout) {
    channel_->interrupt();
    throw unreachable_cluster(
        fmt::format("no response from {}", fmt::join(options_.coordinators, ", ")));
  }
  try {
    handshake.get();
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kUnreachable) {
      throw unreachable_cluster(error.what());
    }
    if (error.code() != ErrorCode::kUnavailable) {  // Calls wait for an election or for capacity.
      throw;
    }
  }
}

}  // namespace gradmill::client
