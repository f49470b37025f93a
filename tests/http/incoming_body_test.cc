#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "http/connection.h"

namespace gradmill::http {
namespace {

constexpr std::uint64_t kMiB = 1U << 20U;

/// A body of 3 MiB that comes in pieces, and what it had before its last one.
class SlowSender final : public Exchange {
 public:
  explicit SlowSender(const std::shared_ptr<ByteBudget>& disk) : disk_(disk) {
    disk_.set_caller("one");
    for (int n = 0; body.size() < 3 * kMiB; ++n) {
      body += std::to_string(n);
    }
  }

  [[nodiscard]] const Request& request() const override { return request_; }
  void read(std::uint64_t /*bytes_max*/,
            const std::function<void(std::string_view)>& take) override {
    constexpr std::size_t kPiece = 16 << 10;
    for (std::size_t at = 0; at < body.size(); at += kPiece) {
      take(std::string_view(body).substr(at, kPiece));
    }
    disk_meanwhile = disk_.bytes();
    room_meanwhile = room_;
  }
  void set_caller(std::string /*caller*/) override {}
  void take_room(std::uint64_t bytes) override { room_ += bytes; }
  void keep_room(std::uint64_t /*bytes*/) override {}
  void give_way_if_abandoned() override {}
  [[nodiscard]] bool has_hung_up() const override { return false; }

  std::string body;
  std::uint64_t disk_meanwhile = 0;
  std::uint64_t room_meanwhile = 0;

 private:
  ByteShare& disk() override { return disk_; }

  Request request_;
  ByteShare disk_;
  std::uint64_t room_ = 0;
};

TEST(IncomingBody, WaitsOnTheDiskAndHoldsNoMemory) {
  const auto disk = std::make_shared<ByteBudget>(8 * kMiB);
  SlowSender sender(disk);
  EXPECT_TRUE(sender.read_all(4 * kMiB) == sender.body);
  EXPECT_GT(sender.disk_meanwhile, 2 * kMiB);
  EXPECT_EQ(sender.room_meanwhile, 0U);
  EXPECT_EQ(disk->taken(), 0U);
}

TEST(IncomingBody, LeavesTheDiskToOthersBeyondItsCallersShare) {
  const auto disk = std::make_shared<ByteBudget>(8 * kMiB);
  ByteShare earlier(disk);
  earlier.set_caller("one");
  ASSERT_TRUE(earlier.try_take(3 * kMiB));
  SlowSender sender(disk);
  EXPECT_TRUE(sender.read_all(4 * kMiB) == sender.body);
  EXPECT_LE(sender.disk_meanwhile, kMiB);
  EXPECT_GT(sender.room_meanwhile, kMiB);
}

}  // namespace
}  // namespace gradmill::http
