#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "net/http/connection.h"

namespace gradmill::http {
namespace {

constexpr std::uint64_t kMiB = 1U << 20U;

/// Delivers a 3 MiB body in chunks and records the memory and disk reserved during the upload.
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
            const std::function<void(std::string_view)>& sink) override {
    constexpr std::size_t kChunkBytes = 16 << 10;
    for (std::size_t at = 0; at < body.size(); at += kChunkBytes) {
      sink(std::string_view(body).substr(at, kChunkBytes));
    }
    disk_during_upload = disk_.bytes();
    memory_during_upload = reservation_;
  }
  void set_caller(std::string /*caller*/) override {}
  void reserve_memory(std::uint64_t bytes) override { reservation_ += bytes; }
  void resize_reservation(std::uint64_t /*bytes*/) override {}
  void abort_if_abandoned() override {}
  [[nodiscard]] bool has_hung_up() const override { return false; }

  std::string body;
  std::uint64_t disk_during_upload = 0;
  std::uint64_t memory_during_upload = 0;

 private:
  ByteShare& disk() override { return disk_; }

  Request request_;
  ByteShare disk_;
  std::uint64_t reservation_ = 0;
};

TEST(IncomingBody, SpillsToDiskWithoutReservingMemory) {
  const auto disk = std::make_shared<ByteBudget>(8 * kMiB);
  SlowSender sender(disk);
  EXPECT_TRUE(sender.read_all(4 * kMiB) == sender.body);
  EXPECT_GT(sender.disk_during_upload, 2 * kMiB);
  EXPECT_EQ(sender.memory_during_upload, 0U);
  EXPECT_EQ(disk->taken(), 0U);
}

TEST(IncomingBody, FallsBackToMemoryBeyondDiskQuota) {
  const auto disk = std::make_shared<ByteBudget>(8 * kMiB);
  ByteShare earlier(disk);
  earlier.set_caller("one");
  ASSERT_TRUE(earlier.try_take(3 * kMiB));
  SlowSender sender(disk);
  EXPECT_TRUE(sender.read_all(4 * kMiB) == sender.body);
  EXPECT_LE(sender.disk_during_upload, kMiB);
  EXPECT_GT(sender.memory_during_upload, kMiB);
}

}  // namespace
}  // namespace gradmill::http
