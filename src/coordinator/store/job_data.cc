#include "coordinator/store/job_data.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"

namespace gradmill::coordinator::storage {
namespace {

/// What decides the needs of a finished job, besides its specification.
struct JobFate {
  bool has_model = false;  ///< It succeeded, and assembled a model file.
  bool is_input_deleted = false;
  bool is_output_deleted = false;  ///< The stored file to which its predictions were written.
  bool is_version_deleted = false;
};

/// Returns whether a job's output repeats its input: names, texts or passed-through columns.
bool copies_input(const JobSpecification& specification) {
  const PredictionPlan* const plan = specification.prediction();
  return plan != nullptr && (plan->model.backbone || plan->row_details || plan->source);
}

bool trains_with_backbone(const JobSpecification& specification) {
  return specification.training().table.backbone || specification.finetune_runtime() != nullptr;
}

std::vector<BlobRef> unneeded_inputs(const JobSpecification& specification, const JobFate& fate) {
  if (specification.source() != nullptr) {
    return specification.blobs();
  }
  if (const PredictionPlan* const plan = specification.prediction()) {
    const bool is_unneeded =
        plan->source || (fate.is_input_deleted && !copies_input(specification));
    return is_unneeded ? specification.shards : std::vector<BlobRef>();
  }
  if (!specification.is_training()) {
    return {};
  }
  // Promotions and example rows read a table's shards, and a partial model may read embeddings.
  // Nothing reads decoded images.
  const bool is_unread = specification.finetune_runtime() != nullptr ||
                         (fate.has_model && trains_with_backbone(specification));
  if (!is_unread && !fate.is_input_deleted) {
    return {};
  }
  const TableOrigin& table = specification.training().table;
  std::vector<BlobRef> inputs = specification.blobs();
  std::erase_if(inputs, [&](const BlobRef& ref) {
    const EnsemblePlan* const ensemble = specification.ensemble();
    return (ensemble != nullptr && !fate.has_model &&
            std::ranges::count(ensemble->cell_sums, ref) > 0) ||
           (ref == table.backbone && !fate.is_version_deleted) ||
           (ref == table.schema && !fate.is_input_deleted);
  });
  return inputs;
}

bool needs_output(const JobSpecification& specification, const JobFate& fate, std::uint64_t key) {
  if (!fate.has_model) {
    return specification.source() == nullptr;
  }
  // The model file replaces the fits. A plain network's weights are also a result by themselves.
  const bool is_result = key == job::kModelOutput || (specification.rounds() != nullptr &&
                                                      !trains_with_backbone(specification));
  return is_result && !fate.is_version_deleted;
}

/// Returns the stored files that a job is known to have read. Version 0.3 recorded at most 1,000,
/// and a corrupt list names none. Nothing is assumed about other files.
std::vector<FileRef> known_inputs(SqlConnection& sql, BlobCatalog& catalog, const JobAdded& job) {
  std::vector<FileRef> inputs = job.options.inputs;
  if (const std::optional<BlobRef>& more = job.options.more_inputs) {
    if (const std::optional<Blob> list = catalog.read(sql, more->digest.hex(), nullptr)) {
      std::ranges::move(parse_input_list(*list->bytes), std::back_inserter(inputs));
    }
  }
  return inputs;
}

/// A finished job, as one transaction sees it.
struct FinishedJob {
  FinishedJob(SqlConnection& sql, const std::string& id, JobState state)
      : added(deserialize<JobAdded>(schema::kJobs.range(sql, id).at(0).content)),
        model(schema::kOutputs.get(sql, id, job::kModelOutput)),
        fate{.has_model = state == JobState::kSucceeded && model && specification().is_training()} {
  }

  [[nodiscard]] const JobSpecification& specification() const {
    return *added.definition.specification;
  }

  [[nodiscard]] bool has_deleted_content() const {
    return fate.is_output_deleted || (fate.is_input_deleted && copies_input(specification()));
  }

  [[nodiscard]] References unneeded_references(SqlConnection& sql) const {
    HexDigests inputs;
    for (const BlobRef& ref : unneeded_inputs(specification(), fate)) {
      inputs.insert(ref.digest.hex());
    }
    References unneeded;
    for (const Document& row : schema::kBlobRefs.range(sql, owner::kInput + added.job)) {
      if (inputs.contains(row.content)) {
        unneeded.emplace(row.name, row.number);
      }
    }
    for (const Document& row : schema::kBlobRefs.range(sql, owner::kOutput + added.job)) {
      if (!needs_output(specification(), fate, static_cast<std::uint64_t>(row.number))) {
        unneeded.emplace(row.name, row.number);
      }
    }
    return unneeded;
  }

  HexDigests release(SqlConnection& sql) const {
    HexDigests released;
    for (const auto& [name, number] : unneeded_references(sql)) {
      released.merge(take_references(sql, name, number, number));
    }
    return released;
  }

  JobAdded added;
  std::optional<std::string> model;  ///< The serialised BlobRef of its model file.
  JobFate fate;
};

/// Finds out what has been deleted since a job ran, counting pending deletions as done.
class DeletionCheck {
 public:
  DeletionCheck(SqlConnection& sql, BlobCatalog& catalog, const Deletions& pending)
      : catalog_(catalog),
        files_(pending.files.begin(), pending.files.end()),
        includes_resumable_(pending.checkpoints) {
    for (const SqlRow& row : sql.query("SELECT name, number FROM files")) {
      stored_.insert({row[0].string(), row[1].integer()});
    }
    for (const ModelRemoved& version : pending.models) {
      models_.emplace(owner::kModel + version.model, version.version);
    }
  }

  /// Returns the references of the model versions that are about to be deleted.
  [[nodiscard]] const References& models() const { return models_; }

  /// Returns nullopt if the job does not exist or may still run.
  [[nodiscard]] std::optional<FinishedJob> examine(SqlConnection& sql,
                                                   const std::string& id) const {
    const std::optional<std::string> text = schema::kProgress.get(sql, id);
    const JobProgress progress = text ? deserialize<JobProgress>(*text) : JobProgress();
    if (!has_ended(progress.state) || (progress.end.resumable && !includes_resumable_)) {
      return std::nullopt;
    }
    FinishedJob found(sql, id, progress.state);
    found.fate.is_input_deleted =
        std::ranges::any_of(known_inputs(sql, catalog_, found.added),
                            [&](const FileRef& file) { return is_deleted(sql, file); });
    found.fate.is_output_deleted =
        progress.saved_as.version > 0 && is_deleted(sql, progress.saved_as);
    // Registering a version marks the result as taken.
    found.fate.is_version_deleted = found.fate.has_model && progress.result_taken &&
                                    !found.added.options.model.empty() &&
                                    !is_registered(sql, deserialize<BlobRef>(found.model.value()));
    return found;
  }

 private:
  bool is_deleted(SqlConnection& sql, const FileRef& file) const {
    return files_.contains(file) ||
           (!stored_.contains(file) && !schema::kFiles.get(sql, file.name, file.version));
  }

  bool is_registered(SqlConnection& sql, const BlobRef& file) const {
    return std::ranges::any_of(
        schema::kBlobRefs.select(sql, "WHERE content = $1", {file.digest.hex()}),
        [&](const Document& row) {
          return row.name.starts_with(owner::kModel) && !models_.contains({row.name, row.number});
        });
  }

  BlobCatalog& catalog_;
  const std::set<FileRef> files_;
  const bool includes_resumable_;
  std::set<FileRef> stored_;  // Saves a query per input. It lacks the files that were added since.
  References models_;
};

SqlRows job_ids(SqlConnection& sql) { return sql.query("SELECT name FROM jobs ORDER BY number"); }

}  // namespace

HexDigests release_working_data(SqlConnection& sql, const std::string& job, JobState state) {
  return FinishedJob(sql, job, state).release(sql);
}

void release_obsolete_data(Database& database, BlobCatalog& catalog) {
  const DeletionCheck check(*database.reader(), catalog, {});
  // A job can have a million inputs, so it is examined without the write lock.
  const auto examine = [&](const std::string& id) {
    const PooledConnection sql = database.reader();
    sql->begin_read();
    return check.examine(*sql, id);
  };
  const SqlRows ids = job_ids(*database.reader());
  for (const SqlRow& id : ids) {
    const std::optional<FinishedJob> found = examine(id[0].string());
    if (!found) {
      continue;
    }
    const PooledConnection sql = database.begin_write();
    const std::vector<Document> rows = schema::kJobs.range(*sql, found->added.job);
    // The job may have been deleted meanwhile, and its id reused.
    if (!rows.empty() &&
        deserialize<JobAdded>(rows[0].content).submitted_ms == found->added.submitted_ms) {
      found->release(*sql);
      sql->commit();
    }
  }
}

std::vector<std::string> find_jobs_with_deleted_content(SqlConnection& sql,
                                                        BlobCatalog& catalog,
                                                        const Deletions& pending) {
  sql.begin_read();
  const DeletionCheck check(sql, catalog, pending);
  std::vector<std::string> ids;
  for (const SqlRow& id : job_ids(sql)) {
    const std::optional<FinishedJob> found = check.examine(sql, id[0].string());
    if (found && found->has_deleted_content() &&
        !std::ranges::contains(pending.jobs, found->added.job)) {
      ids.push_back(found->added.job);
    }
  }
  return ids;
}

References references_lost_by(SqlConnection& sql, BlobCatalog& catalog, const Deletions& pending) {
  sql.begin_read();
  const DeletionCheck check(sql, catalog, pending);
  References lost = check.models();
  const auto lose_all = [&](const std::string& owner_name) {
    for (const Document& row : schema::kBlobRefs.range(sql, owner_name)) {
      lost.emplace(row.name, row.number);
    }
  };
  for (const FileRef& file : pending.files) {
    lose_all(owner::kFile + file.text());
  }
  for (const std::string& id : pending.jobs) {
    for (const char* const prefix : owner::kOfJobs) {
      lose_all(prefix + id);
    }
  }
  for (const SqlRow& id : job_ids(sql)) {
    if (const std::optional<FinishedJob> found = check.examine(sql, id[0].string())) {
      lose_all(owner::kEntry + found->added.job);
      lost.merge(found->unneeded_references(sql));
    }
  }
  return lost;
}

void spare_inputs_of_unfetched_jobs(SqlConnection& sql,
                                    BlobCatalog& catalog,
                                    std::vector<FileRef>& versions) {
  sql.begin_read();
  std::set<FileRef> spared;
  for (const SqlRow& id : job_ids(sql)) {
    const std::string name = id[0].string();
    const auto added = deserialize<JobAdded>(schema::kJobs.range(sql, name).at(0).content);
    const auto progress = deserialize<JobProgress>(schema::kProgress.get(sql, name).value_or(""));
    const bool is_awaited = !has_ended(progress.state) ||
                            (progress.state == JobState::kSucceeded && !progress.result_taken);
    if (is_awaited && copies_input(*added.definition.specification)) {
      const std::vector<FileRef> inputs = known_inputs(sql, catalog, added);
      spared.insert(inputs.begin(), inputs.end());
    }
  }
  std::erase_if(versions, [&](const FileRef& file) { return spared.contains(file); });
}

}  // namespace gradmill::coordinator::storage
