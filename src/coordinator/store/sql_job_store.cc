// JobStore on SQL.
#include <algorithm>

#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/record_writer.h"
#include "coordinator/store/sql_stores.h"
#include "coordinator/store/state_loader.h"

namespace gradmill::coordinator::storage {
namespace {

class SqlJobStore final : public JobStore {
 public:
  SqlJobStore(const Backend& backend, std::uint32_t keep_jobs)
      : backend_(backend),
        database_(*backend.database),
        catalog_(*backend.blobs),
        keep_jobs_(keep_jobs) {}

  [[nodiscard]] StoredState load() override { return load_stored_state(backend_, keep_jobs_); }

  void commit(std::span<const Record> records) override { commit_records(catalog_, records); }

  void check_space() override { catalog_.check_space(); }

  [[nodiscard]] StoreHealth health() override { return catalog_.health(); }

  [[nodiscard]] BlobPin put_blobs(std::span<const Blob> blobs) override {
    return catalog_.put(blobs);
  }

  [[nodiscard]] BlobPin pin_blobs(std::span<const BlobRef> refs) override {
    return catalog_.pin(refs);
  }

  [[nodiscard]] std::vector<Digest> missing_blobs(std::span<const BlobRef> refs) override {
    return catalog_.missing(refs);
  }

  [[nodiscard]] std::optional<Blob> read_blob(const BlobRef& ref, BlobCache* cache) override {
    const std::optional<Blob> found = catalog_.read(ref.digest.hex(), cache);
    return found && found->ref == ref ? found : std::nullopt;
  }

  [[nodiscard]] std::optional<SavedWork> saved_work(const std::string& job) override {
    return load_saved_work(backend_, job);
  }

  [[nodiscard]] std::vector<RoundReport> rounds(const std::string& job,
                                                std::uint32_t after,
                                                std::uint32_t limit,
                                                bool with_tasks) override {
    std::vector<Document> summaries;
    std::vector<Document> tasks;
    {
      const PooledConnection sql = database_.reader();
      if (with_tasks) {
        sql->begin_read();
        tasks = schema::kRoundTasks.range(*sql, job, after, limit);
      }
      summaries = schema::kRounds.range(*sql, job, after, limit);
    }
    if (with_tasks && tasks.size() != summaries.size()) {
      throw backend_.name.corrupt("the history of job " + job + " is incomplete");
    }
    std::vector<RoundReport> reports;
    for (std::size_t i = 0; i < summaries.size(); ++i) {
      reports.push_back(deserialize<RoundReport>(summaries[i].content));
      if (with_tasks) {
        reports.back().tasks = deserialize<std::vector<TaskReport>>(tasks[i].content);
      }
    }
    return reports;
  }

  [[nodiscard]] std::vector<JobEvent> events(const std::string& job,
                                             std::uint64_t after,
                                             std::uint32_t limit) override {
    const auto rows = schema::kEvents.range(*database_.reader(), job, clamped(after), limit);
    std::vector<JobEvent> found;
    found.reserve(rows.size());
    for (const Document& row : rows) {
      found.push_back(deserialize<JobEvent>(row.content));
    }
    return found;
  }

  [[nodiscard]] std::uint64_t before_last_events(const std::string& job,
                                                 std::uint32_t count) override {
    const SqlRows rows = database_.reader()->query(
        "SELECT number FROM events WHERE name = $1 ORDER BY number DESC LIMIT 1 OFFSET $2",
        {job, count});
    return rows.empty() ? 0 : rows[0][0].integer<std::uint64_t>();
  }

  Garbage collect_garbage() override { return catalog_.collect_garbage(); }

  [[nodiscard]] Garbage list_garbage(std::span<const std::string> jobs) override {
    std::set<std::string> owners;
    for (const std::string& job : jobs) {
      for (const char* const prefix : owner::kOfJobs) {
        owners.insert(prefix + job);
      }
    }
    return catalog_.list_garbage(owners);
  }

  [[nodiscard]] std::uint64_t bytes() override { return catalog_.total_bytes(); }

 private:
  /// Converts to SQL's signed integers.
  static std::int64_t clamped(std::uint64_t number) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(number, DocumentTable::kUnbounded));
  }

  const Backend& backend_;
  Database& database_;
  BlobCatalog& catalog_;
  const std::uint32_t keep_jobs_;
};

}  // namespace

std::unique_ptr<JobStore> make_job_store(const Backend& backend, std::uint32_t keep_jobs) {
  return std::make_unique<SqlJobStore>(backend, keep_jobs);
}

}  // namespace gradmill::coordinator::storage
