// JobStore on SQL.
#include <algorithm>

#include <fmt/core.h>

#include "coordinator/store/blob_parts.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/job_data.h"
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

  [[nodiscard]] DirectStore* direct() override { return catalog_.direct(); }

  [[nodiscard]] std::optional<SavedWork> saved_work(const std::string& job) override {
    return load_saved_work(backend_, job);
  }

  [[nodiscard]] std::optional<FileRef> output_file(const std::string& job) override {
    const std::optional<std::string> text = schema::kProgress.get(*database_.reader(), job);
    const FileRef file = text ? deserialize<JobProgress>(*text).saved_as : FileRef();
    return file.version > 0 ? std::optional(file) : std::nullopt;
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

  [[nodiscard]] Garbage list_garbage(const Deletions& pending) override {
    const References lost = references_lost_by(*database_.reader(), catalog_, pending);
    return catalog_.list_garbage(lost);
  }

  void release_job_data() override { release_obsolete_data(database_, catalog_); }

  [[nodiscard]] std::vector<std::string> jobs_with_deleted_content(
      const Deletions& pending) override {
    return find_jobs_with_deleted_content(*database_.reader(), catalog_, pending);
  }

  [[nodiscard]] SpaceUsage space() override {
    const PooledConnection sql = database_.reader();
    SpaceUsage used = {
        {"files", 0}, {"backbones", 0}, {"models", 0}, {"jobs", 0}, {"unreferenced", 0}};
    std::int64_t tables = sql->size_bytes();
    for (const SqlRow& row : sql->query(fmt::format(
             "SELECT CASE WHEN {0} AND substr(name, 1, 5) = 'file/') THEN 'files'"
             " WHEN {0} AND substr(name, 1, 5) = 'part/' AND number > 0) THEN 'backbones'"
             " WHEN {0} AND substr(name, 1, 5) IN ('part/', 'model')) THEN 'models'"
             " WHEN {0}) THEN 'jobs' ELSE 'unreferenced' END, CAST(sum(bytes) AS BIGINT),"
             " CAST(sum(CASE WHEN object_key IS NULL THEN bytes ELSE 0 END) AS BIGINT)"
             " FROM blobs GROUP BY 1",
             "EXISTS (SELECT 1 FROM blob_refs WHERE content = digest"))) {
      used[row[0].string()] = row[1].integer();
      tables -= row[2].integer();
    }
    used["database"] = std::max<std::int64_t>(tables, 0);  // PostgreSQL compresses inline blobs.
    return used;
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
