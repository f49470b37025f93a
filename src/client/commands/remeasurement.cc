#include "client/commands/remeasurement.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/processors.h"
#include "client/commands/model_source.h"
#include "client/link/lookups.h"
#include "client/report/figures.h"
#include "engine/borrowed_rows.h"
#include "engine/decimal_choice.h"
#include "engine/local_prediction.h"
#include "evaluation/deciding_rows.h"
#include "formats/shard_blob.h"
#include "formats/text.h"
#include "protocol/model_name.h"
#include "protocol/promotion.h"
#include "table/read_table.h"
#include "wire/job_convert.h"

namespace gradmill::client {
namespace {

/// Those of the job that made the version, as a table again.
table::Table validation_rows_of(const wire::ModelDetails& version,
                                const engine::Signature& signature,
                                CoordinatorClient& link) try {
  if (version.job_id.empty()) {
    throw invalid_input("it was imported, and has no validation rows");
  }
  const wire::GetJobResponse job = find_job(link, version.job_id);
  if (job.status.job_digest != version.job_digest) {
    throw Error(ErrorCode::kNotFound, "another job has its id");
  }
  const JobSpecification specification = wire::specification_from(job.specification);
  if (specification.training().table.lacks_far_rows) {
    throw invalid_input("its validation rows lack those far beyond its training rows");
  }
  std::vector<ml::Shard> shards;
  for (const BlobRef& shard : specification.training().validation) {
    shards.push_back(formats::decode_shard(*link.get_blob(shard).bytes));
  }
  if (shards.empty()) {
    throw invalid_input(
        "it was measured on the folds of its own table, which the other one may have learned from");
  }
  return signature.table_of(shards);
} catch (const Error& error) {
  if (error.code() == ErrorCode::kNotFound) {
    throw invalid_input("its validation rows went with job " + version.job_id);
  }
  throw;
}

/// By their names if both tables had those, else by their places.
bool have_same_targets(const table::Header& ours, const table::Header& theirs) {
  const auto places = [](const table::Header& header) {
    std::vector<std::ptrdiff_t> found;
    found.reserve(header.targets.size());
    for (const std::string& target : header.targets) {
      found.push_back(std::ranges::find(header.names, target) - header.names.begin());
    }
    return found;
  };
  return ours.has_names && theirs.has_names ? ours.targets == theirs.targets
                                            : places(ours) == places(theirs);
}

std::string targets_text(const table::Header& header) {
  std::string text = header.targets.size() == 1 ? "column" : "columns";
  for (const std::string& target : header.targets) {
    text += ' ' + formats::in_quotes(target);
  }
  return text;
}

/// The same rows as each version calls their columns.
struct SharedRows {
  table::Table of_newer;
  table::Table of_older;
  engine::Rows withheld;  ///< Ascending. They count for neither, or among classes against both.
};

/// Throws if a version that takes the columns of `file` by their places may get the wrong ones.
void check_places(const table::Table& file,
                  const table::Header& ours,
                  const table::Header& theirs) {
  const auto has_name = [](const table::Column& column, const std::string& name) {
    return column.name == name;
  };
  if (!ours.has_names || (file.has_names && theirs.has_names)) {
    return;
  }
  if (file.has_names ? !std::ranges::equal(file.columns, ours.names, has_name)
                     : theirs.has_names && theirs.names != ours.names) {
    throw invalid_input(file.has_names
                            ? "the other one takes columns by their places, and the file has "
                              "others than its table had"
                            : "their tables had other columns, and the file has no names for them");
  }
}

/// Each version gets the file as it would for predictions.
SharedRows rows_of_file(const std::string& file,
                        const engine::Signature& newer,
                        const engine::Signature& older) {
  SharedRows rows;
  rows.of_newer = engine::read_as_in_training(newer.encoder, table::files_of(file));
  check_places(rows.of_newer, newer.encoder.header(), older.encoder.header());
  rows.of_older = rows.of_newer;
  engine::Rows ours;
  engine::Rows theirs;
  newer.adopt(rows.of_newer, file, &ours);
  older.adopt(rows.of_older, file, &theirs);
  std::ranges::set_union(ours, theirs, std::back_inserter(rows.withheld));
  const std::size_t spared = rows.withheld.size() - theirs.size();
  if (!evaluation::are_a_few(spared, rows.of_newer.rows())) {
    throw invalid_input("it cannot take " + std::to_string(spared) + " of " +
                        std::to_string(rows.of_newer.rows()) + " rows that the other one can");
  }
  return rows;
}

/// A version of a model, here in this process.
struct Rival {
  Rival(const wire::ModelDetails& version, CoordinatorClient& link)
      : details(version),
        name(version_reference(version.model, version.version)),
        model(fetch_model(link, file_of(version)), name) {}

  [[nodiscard]] const table::Encoder& encoder() const { return model.signature().encoder; }

  const wire::ModelDetails& details;
  std::string name;
  engine::LocalModel model;
};

SharedRows rows_of_job(const Rival& newer, const Rival& older, CoordinatorClient& link) {
  SharedRows rows;
  rows.of_newer = validation_rows_of(newer.details, newer.model.signature(), link);
  rows.of_older = engine::borrowed_rows(rows.of_newer, newer.encoder(), older.encoder());
  return rows;
}

/// Whether another try would end the same way.
bool is_lasting(const Error& error) {
  return error.code() != ErrorCode::kCancelled && error.code() != ErrorCode::kUnreachable &&
         error.code() != ErrorCode::kUnavailable;
}

/// Of versions that have the same validation rows: from the one that has kept enough of them.
SharedRows rows_of_either_job(const Rival& one, const Rival& other, CoordinatorClient& link) try {
  return rows_of_job(one, other, link);
} catch (const Error& error) {
  if (!is_lasting(error)) {
    throw;
  }
  SharedRows rows = rows_of_job(other, one, link);
  std::swap(rows.of_newer, rows.of_older);
  return rows;
}

/// Withholds those rows of amounts that must not decide; returns lines for people. The rows are
/// those of `file`, or without one in an order that the user does not know.
std::string withhold_deciding_rows(const engine::LocalModel& newer,
                                   const engine::LocalModel& older,
                                   const std::string& file,
                                   SharedRows& shared) {
  engine::Rows rows = newer.signature().labelled_rows(shared.of_newer);
  std::erase_if(
      rows, [&](std::uint32_t row) { return std::ranges::binary_search(shared.withheld, row); });
  const std::vector<double> misses = newer.misses(shared.of_newer, rows, usable_processors());
  // The larger deviation may be that of codes for gaps, which one of them has learned.
  const auto [less, more] = std::minmax({newer.deviation(), older.deviation()});
  const evaluation::DecidingRows found = evaluation::deciding_rows(
      older.misses(shared.of_older, rows, usable_processors()), misses, less > 0 ? less : more);
  const auto text_of = [&](const std::vector<std::size_t>& places) {
    return std::to_string(places.size()) + " of " + std::to_string(rows.size()) + " rows" +
           (file.empty() ? "" : ", as row " + std::to_string(rows[places.front()] + 1));
  };
  std::vector<std::size_t> unanswered = found.against_challenger;
  std::erase_if(unanswered, [&](std::size_t place) { return !std::isinf(misses[place]); });
  if (!unanswered.empty()) {
    throw invalid_input("it has no answer for " + text_of(unanswered) +
                        ", whose values are too large for it");
  }
  std::string lines;
  if (!found.left_out.empty()) {
    lines +=
        "left out for both, as far off as by a code for a gap: " + text_of(found.left_out) + '\n';
  }
  const auto tell_of = [&](const std::string& version, const std::vector<std::size_t>& places) {
    if (!places.empty()) {
      lines += "the " + version + " version is far off in " + text_of(places) +
               "; if codes for gaps are the cause, take them out\n";
    }
  };
  tell_of("new", found.against_challenger);
  tell_of("old", found.against_holder);
  for (const std::size_t place : found.left_out) {
    shared.withheld.push_back(rows[place]);
  }
  std::ranges::sort(shared.withheld);
  return lines;
}

struct Contest {
  Metrics of_newer;  ///< Both have the metric of the newer one.
  Metrics of_older;
  std::string remarks;  ///< Lines for people.
};

/// `file` is that of the rows; empty if they are those of a job.
Contest measure_both(const Rival& newer,
                     const Rival& older,
                     SharedRows rows,
                     const std::string& file) {
  Contest found;
  if (newer.details.labels.empty()) {
    found.remarks = withhold_deciding_rows(newer.model, older.model, file, rows);
  }
  const std::string& metric = newer.details.metric;
  const auto measure = [&](const engine::LocalModel& model, const table::Table& table) {
    Metrics metrics = model.measure(table, usable_processors(), rows.withheld);
    if (!metrics.contains(metric)) {
      throw invalid_input("the rows give no " + metric);
    }
    return metrics;
  };
  found.of_newer = measure(newer.model, rows.of_newer);
  found.of_older = measure(older.model, rows.of_older);
  return found;
}

/// On the rows of `file`, or without one on those of the new version.
Contest hold_contest(const Rival& newer,
                     const Rival& older,
                     const std::string& file,
                     CoordinatorClient& link) {
  const table::Header& ours = newer.encoder().header();
  const table::Header& theirs = older.encoder().header();
  if (!have_same_targets(ours, theirs)) {
    throw invalid_input(newer.name + " tells " + targets_text(ours) + ", and " + older.name + " " +
                        targets_text(theirs) + "; --force promotes it all the same");
  }
  try {
    return measure_both(newer,
                        older,
                        file.empty()
                            ? rows_of_job(newer, older, link)
                            : rows_of_file(file, newer.model.signature(), older.model.signature()),
                        file);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    throw invalid_input(newer.name + " cannot be compared with " + older.name +
                        " on the same rows: " + error.what() +
                        (file.empty() ? "; --validation FILE measures both, " : "; ") +
                        "--force promotes it all the same");
  }
}

/// The records of versions with the same validation rows stand, unless single rows of amounts have
/// decided them. They do so too, with a warning, if the rows or a model's file are not to be had.
std::optional<Contest> check_records(const wire::ModelDetails& ours,
                                     const wire::ModelDetails& theirs,
                                     CoordinatorClient& link,
                                     const Console& console) try {
  if (!ours.labels.empty()) {
    return std::nullopt;
  }
  const Rival newer(ours, link);
  const Rival older(theirs, link);
  Contest found = measure_both(newer, older, rows_of_either_job(newer, older, link), "");
  return found.remarks.empty() ? std::nullopt : std::optional(std::move(found));
} catch (const Error& error) {
  if (!is_lasting(error)) {
    throw;
  }
  console.say("warning: only the recorded " + ours.metric +
              " of both is compared, which one code for a gap can decide (measuring "
              "one of them again failed: " +
              error.what() + "); --validation FILE measures both");
  return std::nullopt;
}

}  // namespace

std::optional<wire::Remeasurement> remeasure(const wire::ModelDetails& ours,
                                             const PromoteModelRequest& request,
                                             CoordinatorClient& link,
                                             const Console& console) {
  wire::ModelDetails theirs;
  try {
    theirs = find_model(link, ours.model + '@' + request.alias);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
    return std::nullopt;
  }
  if (ours.version == theirs.version || ours.labels != theirs.labels) {
    return std::nullopt;
  }
  const std::string& file = request.validation;
  const bool have_same_rows =
      ours.__isset.validation_rows && ours.validation_rows == theirs.validation_rows;
  const std::optional<Contest> found = have_same_rows && file.empty()
                                           ? check_records(ours, theirs, link, console)
                                           : hold_contest({ours, link}, {theirs, link}, file, link);
  if (!found) {
    return std::nullopt;
  }
  const std::string newer = version_reference(ours.model, ours.version);
  const std::string older = version_reference(theirs.model, theirs.version);
  const auto tell_of = [&](const std::string& metric) {
    console.err << "measured again on "
                << (file.empty() ? "the validation rows of " + newer : plain_line(file)) << ": "
                << metric << ' ' << error_text(found->of_newer.at(metric)) << " of " << newer
                << ", " << error_text(found->of_older.at(metric)) << " of " << older << '\n';
  };
  tell_of(ours.metric);
  console.err << found->remarks << std::flush;
  if (theirs.metric != ours.metric && theirs.doubt.empty() &&
      found->of_newer.contains(theirs.metric) && found->of_older.contains(theirs.metric)) {
    tell_of(theirs.metric);
    const ml::Objective objective =
        theirs.labels.empty() ? ml::Objective::kSquaredError : ml::Objective::kCrossEntropy;
    check_is_no_worse(metric_called(theirs.metric, objective),
                      {newer, found->of_newer.at(theirs.metric)},
                      {older, found->of_older.at(theirs.metric)},
                      request.alias);
  }
  wire::Remeasurement measured;
  measured.ours = found->of_newer.at(ours.metric);
  measured.theirs = found->of_older.at(ours.metric);
  measured.against = theirs.version;
  return measured;
}

}  // namespace gradmill::client
