// Several coordinators on one PostgreSQL database. Tests set the lease's expiry instead of waiting.
#include <future>

#include "coordinator/store/fixture.h"
#include "coordinator/store/sql/postgresql.h"

namespace gradmill::coordinator::storage {
namespace {

class SharedStore : public StoreContract {};

INSTANTIATE_TEST_SUITE_P(On,
                         SharedStore,
                         testing::ValuesIn(available_kinds(/*only_postgresql=*/true)),
                         testing::PrintToStringParamName());
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(SharedStore);

TEST_P(SharedStore, AStandbyWinsOnlyWhenTheLeaseIsFree) {
  const auto standby = open_store(sandbox_.location);
  sandbox_.connect()->query("UPDATE gradmill SET lease_expires_ms = $1", {INT64_MAX});
  const Election lost = standby->try_acquire_lease("standby:2");
  EXPECT_FALSE(lost.won);
  EXPECT_EQ(lost.leader, "leader:1");
  failure(ErrorCode::kUnavailable, [&] { standby->accounts()->save("x"); });
  leader_->store->release_lease();
  EXPECT_FALSE(leader_->store->renew_lease());
  EXPECT_TRUE(standby->try_acquire_lease("standby:2").won);
}

TEST_P(SharedStore, AnExpiredLeaseCanBeRenewedEvenDuringACommit) {
  const auto sql = sandbox_.connect();
  sql->query("UPDATE gradmill SET lease_expires_ms = 1");
  sql->query("BEGIN");
  sql->query("LOCK TABLE jobs");
  auto slow = std::async(std::launch::async, [&] { commit({added("a")}); });
  while (sql->query("SELECT 1 FROM pg_locks WHERE NOT granted").empty()) {
    ASSERT_EQ(slow.wait_for(std::chrono::milliseconds(5)), std::future_status::timeout);
  }
  EXPECT_TRUE(leader_->store->renew_lease());
  EXPECT_THAT(jobs().events("a", 0, 1), IsEmpty()) << "reads do not wait either";
  sql->commit();
  slow.get();
  EXPECT_GT(sql->query_row("SELECT lease_expires_ms FROM gradmill")[0].integer(), 1);
}

TEST_P(SharedStore, ATakeoverAbortsAFrozenTransaction) {
  const auto frozen = sandbox_.connect();
  frozen->query("SET idle_in_transaction_session_timeout = 0");
  frozen->begin_write();
  frozen->query("DELETE FROM settings");
  Leader(sandbox_).commit({added("a")});
  failure(ErrorCode::kUnavailable, [&] { frozen->commit(); });
}

TEST_P(SharedStore, ADeposedLeaderChangesNothing) {
  const FileRef file = leader_->upload("a.csv", "a");
  const Leader next(sandbox_);
  const BlobPin pin = next.jobs->put_blobs(std::array{large_blob(1)});
  EXPECT_FALSE(leader_->store->renew_lease());
  const std::vector<std::function<void()>> writes = {
      [&] { commit({added("a")}); },
      [&] { jobs().collect_garbage(); },
      [&] { std::ignore = jobs().put_blobs(std::array{large_blob(2)}); },
      [&] { leader_->store->accounts()->save("x"); },
      [&] { leader_->store->audit()->append("", "x"); },
      [&] { std::ignore = leader_->upload("empty", ""); },
      [&] { leader_->files->stage_chunk(make_blob("b")); },
      [&] { leader_->files->remove({&file, 1}, ""); }};
  for (const auto& write : writes) {
    EXPECT_THAT(failure(ErrorCode::kUnavailable, write), HasSubstr("no longer the leader"));
  }
  leader_->store->release_lease();
  EXPECT_TRUE(next.store->renew_lease());
  EXPECT_TRUE(next.has(large_blob(1)));
}

TEST_P(SharedStore, GarbageCollectionRacesWithATakeover) {
  const Blob shard = large_blob(1);
  std::ignore = jobs().put_blobs({&shard, 1});
  const std::string old_key = sandbox_.object_keys().at(0);
  jobs().collect_garbage();
  auto collector = std::async(std::launch::async, [&] {
    for (int i = 0; i < 10'000; ++i) {
      std::ignore = jobs().put_blobs({&shard, 1});
      jobs().collect_garbage();
    }
  });
  const Leader next(sandbox_);
  next.commit({added_with("a", shard)});
  failure(ErrorCode::kUnavailable, [&] { collector.get(); });
  sandbox_.objects()->remove(old_key);  // A request that the network delayed.
  next.jobs->collect_garbage();
  EXPECT_TRUE(next.has(shard));
  EXPECT_THAT(sandbox_.object_keys(), SizeIs(1));
}

TEST_P(SharedStore, ReconnectsAfterTheServerClosesItsConnections) {
  EXPECT_THAT(
      sandbox_.connect()->query("SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity"
                                " WHERE application_name = current_setting('application_name') AND "
                                "pid <> pg_backend_pid()"),
      SizeIs(3));
  EXPECT_TRUE(leader_->store->renew_lease());
  commit({added("a"), logged("a", 1)});
  EXPECT_THAT(jobs().events("a", 0, 9), SizeIs(1));
}

TEST_P(SharedStore, ASilentServerTimesOut) {
  failure(ErrorCode::kUnavailable, [&] {
    postgresql_connector(sandbox_.location.database, std::chrono::seconds(1))()->query(
        "SELECT pg_sleep(30)");
  });
}

TEST_P(SharedStore, CanBeCreatedBySeveralCoordinatorsAtOnce) {
  const Sandbox fresh(GetParam());
  std::array<std::future<std::unique_ptr<Store>>, 4> starts;
  for (auto& start : starts) {
    start = std::async(std::launch::async, [&] { return open_store(fresh.location); });
  }
  for (auto& start : starts) {
    EXPECT_NE(start.get(), nullptr);
  }
  EXPECT_THAT(fresh.objects()->list("gradmill"), SizeIs(1));
}

TEST_P(SharedStore, AWrongPasswordIsReportedButNotShown) {
  StoreLocation location = sandbox_.location;
  location.database += "&password=hunter2";
  EXPECT_THAT(refusal(location),
              AllOf(HasSubstr("authentication failed"), Not(HasSubstr("hunter2"))));
}

}  // namespace

}  // namespace gradmill::coordinator::storage
