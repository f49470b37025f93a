#include "coordinator/service/upload_leases.h"

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

TEST(UploadLeases, ExcludeOverlappingUploadsUntilReleased) {
  UploadLeases leases;
  const std::vector first = {sha256("data"), sha256("fit 1")};
  const std::vector second = {sha256("fit 2"), sha256("data")};
  auto lease = leases.acquire(first, {});
  EXPECT_EQ(leases.acquire(second, {}), nullptr);
  EXPECT_NE(leases.acquire(std::span(second).first(1), {}), nullptr);
  lease.reset();
  EXPECT_NE(leases.acquire(second, {}), nullptr);
}

TEST(UploadLeases, ExpireUnlessRenewed) {
  UploadLeases leases;
  const std::vector<Digest> digests = {sha256("data")};
  const auto lease = leases.acquire(digests, {});
  const TimePoint expiry = TimePoint() + UploadLease::kDuration;
  EXPECT_NE(leases.acquire(digests, expiry), nullptr);
  lease->renew(expiry);
  EXPECT_EQ(leases.acquire(digests, expiry), nullptr);
}

}  // namespace
}  // namespace gradmill::coordinator
