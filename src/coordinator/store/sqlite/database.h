// The rows of the state folder's database. Each row has a checksum of its key and content.
//
// meta(name, value): format, commits, coordinator, epoch, number, scheduling, and a row for each
// call
//                    that was made lately, whose name begins with when that was
// jobs(number, definition), progress(job, content): one row a job each; `job` is its number
// rounds(job, round, content, tasks), events(job, sequence, content), nodes(address, source)
// predicted(job, first_row, content): ranges of prediction jobs
// models(number, content): a version; aliases(model, content): `model` is the name's SHA-256
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <soci/soci.h>

#include "coordinator/core/record.h"
#include "coordinator/store/json/model_texts.h"
#include "coordinator/store/json/stored_texts.h"
#include "coordinator/store/sqlite/database_content.h"

namespace gradmill::coordinator {

/// Whether the file has, or its log brings, tables as a Database makes them, which their first
/// bytes tell. Opens no database, which would change somebody's own.
[[nodiscard]] bool is_own_database(const std::string& path);
/// Whether the file is a database without any tables yet, in which a log may still bring some.
[[nodiscard]] bool is_new_database(const std::string& path);
/// Paths of the files beside the database that SQLite would take for its log, the index of that or
/// its journal, and destroy, though they do not begin as these do.
[[nodiscard]] std::vector<std::string> foreign_companions(const std::string& path);

/// In the table meta, where there are removed models.
inline constexpr const char* kModelsRemoved = "models_removed";

/// Writes, and reads at the start. Every call throws DatabaseUnavailable, Damage, or
/// std::system_error if the disk is full or a file meets its limit. For one thread.
class Database {
 public:
  /// Opens the database at `path`, or makes an empty one.
  explicit Database(const std::string& path);
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database();

  /// Whether there are tables.
  [[nodiscard]] bool has_tables();
  void make_tables();
  /// Those that folders of earlier programs do not have.
  void make_later_tables();
  /// The format that the database says it is of; nothing if that cannot be read.
  [[nodiscard]] std::optional<std::string> format();
  /// Checks every page.
  void check();
  /// Damage if something is wrong that more than a round's figures hang on.
  [[nodiscard]] DatabaseContent read();

  /// Runs `changes` in one transaction, durable on return; on a throw nothing of it is there.
  void transact(const std::function<void()>& changes);
  /// Gives the room of the write-ahead log back, if the disk allows; never fails for the disk.
  void fold_log();

  // Within a transaction. Rows that are there are replaced.
  void put_meta(const std::string& name, const std::string& value);
  /// The numbers of removed versions whose files may still be there.
  void put_models_removed(const std::set<std::uint64_t>& numbers);
  void put_scheduling(SchedulingMode mode) { put_meta("scheduling", std::string(name_of(mode))); }
  /// Forgets those that are older than kCallsKept then.
  void put_call(const CallMade& call);
  void put_job(const Definition& definition, const std::string& text);
  void put_progress(std::uint64_t job, const std::string& text);
  void put_round(std::uint64_t job, const RoundReport& report);
  void put_predicted(std::uint64_t job, const PredictedRange& range);
  void put_event(std::uint64_t job, const JobEvent& event);
  void put_node(const StoredNode& node);
  void remove_node(const Address& address);
  /// Rounds after `last`.
  void trim_rounds(std::uint64_t job, std::uint32_t last);
  /// Ranges from `first_row` on.
  void trim_predicted(std::uint64_t job, std::uint64_t first_row);
  /// With some of the rows that only it has. The others tell a start that its files may go, too:
  /// they are to stay until these are gone.
  void remove_job(std::uint64_t job);
  /// Removes some more of them, which takes a moment; false if there are none left.
  [[nodiscard]] bool remove_rest_of(std::uint64_t job);
  /// Jobs that left rows behind though they are not among `jobs`.
  [[nodiscard]] std::set<std::uint64_t> left_behind(const std::set<std::uint64_t>& jobs);
  void put_model(const NumberedModel& model, const std::string& text);
  void remove_model(std::uint64_t number);
  void put_aliases(const std::string& model, const std::string& text);
  void remove_aliases(const std::string& model);

 private:
  struct Statements;
  [[nodiscard]] Statements& statements();
  void commit(const std::function<void()>& changes);
  /// Of the rows that only the job has; whether there are more.
  bool remove_some_of(std::uint64_t job);

  soci::session session_;
  std::unique_ptr<Statements> statements_;
};

}  // namespace gradmill::coordinator
