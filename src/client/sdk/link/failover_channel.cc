#include "client/sdk/link/failover_channel.h"

#include <algorithm>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "protocol/not_leader.h"

namespace gradmill::client {
namespace {

// How long a frozen or partitioned coordinator can delay the search for the leader.
constexpr std::chrono::milliseconds kLeaderProbeDeadline{2000};
// Referrals are ignored once this many coordinators are known.
constexpr std::size_t kKnownCoordinatorsMax = 32;

class FailoverChannel final : public CallChannel {
 public:
  FailoverChannel(const std::vector<Address>& coordinators, ChannelFactory make_channel)
      : make_channel_(std::move(make_channel)) {
    for (const Address& address : coordinators) {
      peers_.push_back({address, make_channel_(address)});
    }
  }

  [[nodiscard]] bool reached() const override {
    return std::any_of(
        peers_.begin(), peers_.end(), [](const Peer& peer) { return peer.channel->reached(); });
  }

  void call(std::chrono::milliseconds deadline, const Call& call) override {
    if (needs_search_ && peers_.size() > 1) {
      find_leader();
    }
    try {
      call_leader(deadline, call);
    } catch (const NotLeader&) {
      find_leader();
      call_leader(deadline, call);
    }
  }

  /// After a failover, the coordinator that timed out counts as dead rather than slow.
  [[nodiscard]] bool is_alive(std::chrono::milliseconds deadline) override {
    if (peers_.size() == 1) {
      return peers_.front().channel->is_alive(deadline);
    }
    try {
      find_leader();
      return peers_.front().address == last_called_;
    } catch (const Error&) {
      return false;
    }
  }

  void drop() noexcept override {
    for (const Peer& peer : peers_) {
      peer.channel->drop();
    }
  }

  void interrupt() override {
    const std::lock_guard lock(mutex_);
    interrupted_ = true;
    for (const Peer& peer : peers_) {
      peer.channel->interrupt();
    }
  }

 private:
  struct Peer {
    Address address;
    std::unique_ptr<CallChannel> channel;
  };

  void call_leader(std::chrono::milliseconds deadline, const Call& call) {
    if (peers_.empty()) {
      throw invalid_input(
          "no cluster found; start one with gradmill up, run gradmill login, or set --coordinator "
          "HOST:PORT or GRADMILL_COORDINATOR");
    }
    last_called_ = peers_.front().address;
    try {
      peers_.front().channel->call(deadline, call);
    } catch (const Error& error) {
      if (error.code() == ErrorCode::kUnreachable || error.code() == ErrorCode::kUnavailable) {
        needs_search_ = true;
      }
      if (error.code() == ErrorCode::kUnreachable) {  // Try this coordinator last.
        const std::lock_guard lock(mutex_);
        peers_.splice(peers_.end(), peers_, peers_.begin());
      }
      throw;
    }
  }

  /// Moves the first coordinator that accepts a handshake to the front, or throws.
  void find_leader() {
    ErrorCode code = ErrorCode::kUnreachable;
    std::string failures;
    for (auto peer = peers_.begin(); peer != peers_.end(); ++peer) {
      try {
        peer->channel->call(kLeaderProbeDeadline, [](wire::CoordinatorServiceIf&) {});
        const std::lock_guard lock(mutex_);
        peers_.splice(peers_.begin(), peers_, peer);
        needs_search_ = false;
        return;
      } catch (const Error& error) {
        if (error.code() == ErrorCode::kUnavailable) {
          code = ErrorCode::kUnavailable;
        } else if (error.code() != ErrorCode::kUnreachable) {
          throw;
        }
        failures += failures.empty() ? "" : "; ";
        const auto* const referral = dynamic_cast<const NotLeader*>(&error);
        failures += referral != nullptr ? peer->address.text() + ": " + error.what() : error.what();
        if (const std::optional<Address> leader =
                referral != nullptr ? referral->leader() : std::nullopt) {
          add_peer(*leader);
        }
      }
    }
    throw Error(code, failures);
  }

  void add_peer(const Address& address) {
    const std::lock_guard lock(mutex_);
    const bool is_known = std::any_of(
        peers_.begin(), peers_.end(), [&](const Peer& peer) { return peer.address == address; });
    if (!is_known && !interrupted_ && peers_.size() < kKnownCoordinatorsMax) {
      peers_.push_back({address, make_channel_(address)});
    }
  }

  const ChannelFactory make_channel_;
  bool needs_search_ = true;
  Address last_called_;
  std::mutex mutex_;       // Serialises changes to the members below with interrupt().
  std::list<Peer> peers_;  // The presumed leader is first.
  bool interrupted_ = false;
};

}  // namespace

std::unique_ptr<CallChannel> make_failover_channel(const std::vector<Address>& coordinators,
                                                   ChannelFactory make_channel) {
  return std::make_unique<FailoverChannel>(coordinators, std::move(make_channel));
}

}  // namespace gradmill::client
