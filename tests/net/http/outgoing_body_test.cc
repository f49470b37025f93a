#include "net/http/outgoing_body.h"

#include <cstdlib>
#include <deque>
#include <future>
#include <thread>

#include <gtest/gtest.h>

#include "base/spill_file.h"
#include "net/http/connection.h"
#include "net/rpc/support.h"

namespace gradmill::http {
namespace {

constexpr std::size_t kResponseBytes = 1 << 20;

class OutgoingBodyTest : public testing::Test {
 protected:
  /// Creates a response whose memory is reserved and whose timeout has already expired.
  OutgoingBody& response_to(const std::string& caller) {
    RequestReservation& reservation = reservations_.emplace_back(memory_, budgets_);
    reservation.set_caller(caller);
    return bodies_.emplace_back(
        std::string(kResponseBytes, 'x'), reservation, std::chrono::seconds(-1));
  }
  /// Starts a request for the entire budget and returns once that request is blocked.
  void wait_for_memory(const std::string& caller, const std::string& of) {
    waiters_.push_back(std::async(std::launch::async, [this, caller] {
      return memory_->take({.bytes = 4 * kResponseBytes, .caller = caller},
                           ByteBudget::Clock::now() + std::chrono::minutes(1));
    }));
    while (caller == of ? !memory_->is_wanted(of) : !memory_->is_wanted_by_others(of)) {
      std::this_thread::yield();
    }
  }
  void TearDown() override { memory_->close(); }

  const std::shared_ptr<ByteBudget> memory_ = std::make_shared<ByteBudget>(4 * kResponseBytes);
  const RequestReservation::SharedBudgets budgets_ = {
      .small = std::make_shared<ByteBudget>(0),
      .disk = std::make_shared<ByteBudget>(2 * kResponseBytes)};
  std::deque<RequestReservation> reservations_;
  std::deque<OutgoingBody> bodies_;
  std::vector<std::future<bool>> waiters_;
};

TEST_F(OutgoingBodyTest, EnforcesDiskQuotaAndAbortsOnlyForOtherCallers) {
  OutgoingBody& first = response_to("viewer");
  OutgoingBody& second = response_to("viewer");
  OutgoingBody& other = response_to("ada");
  wait_for_memory("viewer", "viewer");
  EXPECT_TRUE(first.spill_if_needed());
  EXPECT_TRUE(second.spill_if_needed());
  EXPECT_EQ(budgets_.disk->taken(), kResponseBytes);
  wait_for_memory("bob", "viewer");
  EXPECT_TRUE(other.spill_if_needed());
  EXPECT_EQ(other.part(kResponseBytes - 1, 2), "x");
  EXPECT_FALSE(second.spill_if_needed());
}

/// Responds with more than the memory that is set aside for small requests.
class LargeResponses final : public Handler {
 public:
  static constexpr std::size_t kBytes = 9 << 20;

  Response handle(Exchange& /*exchange*/) override { return {.body = std::string(kBytes, 'x')}; }
  Response error_response(const Request& /*request*/, const HttpError& error) const override {
    return {.status = error.status};
  }
};

TEST(UnreadResponses, AreRefusedBeyondTheBudgetsOfMemoryAndDisk) {
  const std::string directory = temporary_directory();
  ::setenv("TMPDIR", "/nonexistent", 1);  // NOLINT(concurrency-mt-unsafe): no other thread runs
  {
    LargeResponses handler;
    rpc::Server server({.name = "http",
                        .address = {"127.0.0.1", 0},
                        .message_bytes_max = 4 * LargeResponses::kBytes},
                       make_protocol([&]() -> Handler& { return handler; }));
    server.start();
    std::deque<rpc::test::RawPeer> peers;
    std::vector<std::string> statuses;
    for (int n = 0; n < 5; ++n) {
      rpc::test::RawPeer& peer = peers.emplace_back(Address{"127.0.0.1", server.port()});
      peer.send("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
      statuses.push_back(peer.receive_slowly(12));
    }
    EXPECT_EQ(statuses.front(), "HTTP/1.1 200");
    EXPECT_EQ(statuses.back(), "HTTP/1.1 503");
  }
  ::setenv("TMPDIR", directory.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
}

}  // namespace
}  // namespace gradmill::http
