#include "client/commands/remeasurement.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/processors.h"
#include "client/commands/model_source.h"
#include "client/link/lookups.h"
#include "client/report/figures.h"
#include "engine/borrowed_rows.h"
#include "engine/local_prediction.h"
#include "evaluation/deciding_rows.h"
#include "formats/shard_blob.h"
#include "formats/text.h"
#include "protocol/model_name.h"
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

/// A version, and the rows as it calls their columns.
struct Contestant {
  const engine::LocalModel& model;
  const table::Table& table;
};

/// Adds those rows of amounts to `withheld`, ascending, that must not decide; returns lines for
/// people. The rows are those of `file`, or without one in an order that the user does not know.
std::string withhold_deciding_rows(const Contestant& newer,
                                   const Contestant& older,
                                   const std::string& file,
                                   engine::Rows& withheld) {
  engine::Rows rows = newer.model.signature().labelled_rows(newer.table);
  std::erase_if(rows, [&](std::uint32_t row) { return std::ranges::binary_search(withheld, row); });
  const std::vector<double> misses = newer.model.misses(newer.table, rows, usable_processors());
  const evaluation::DecidingRows found =
      evaluation::deciding_rows(older.model.misses(older.table, rows, usable_processors()),
                                misses,
                                std::max(newer.model.deviation(), older.model.deviation()));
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
  if (!found.against_challenger.empty()) {
    lines += "the new version is far off in " + text_of(found.against_challenger) +
             "; if codes for gaps are the cause, take them out\n";
  }
  for (const std::size_t place : found.left_out) {
    withheld.push_back(rows[place]);
  }
  std::ranges::sort(withheld);
  return lines;
}

struct Contest {
  wire::Remeasurement measured;
  std::string remarks;  ///< Lines for people.
};

/// `newer` is the model of `ours`.
Contest measure_both(const wire::ModelDetails& ours,
                     const engine::LocalModel& newer,
                     const engine::LocalModel& older,
                     const std::string& file,
                     CoordinatorClient& link) {
  engine::Rows withheld;  // Among classes they count against both.
  const table::Table table = file.empty() ? validation_rows_of(ours, newer.signature(), link)
                                          : read_rows_for(newer.signature(), {file}, &withheld);
  const table::Encoder& our_encoder = newer.signature().encoder;
  const table::Encoder& their_encoder = older.signature().encoder;
  std::optional<table::Table> adopted;
  if (file.empty()) {
    adopted = engine::borrowed_rows(table, our_encoder, their_encoder);
  } else if (their_encoder.header() != our_encoder.header()) {
    // A model that takes columns by their place has put numbers for the names of the file.
    adopted.emplace(table).has_names = table.has_names && our_encoder.header().has_names;
    older.signature().adopt(*adopted, file);
  }
  const table::Table& table_of_older = adopted ? *adopted : table;
  Contest found;
  if (newer.signature().labels.empty()) {
    found.remarks = withhold_deciding_rows({newer, table}, {older, table_of_older}, file, withheld);
  }
  const auto value = [&](const engine::LocalModel& model, const table::Table& rows) {
    const Metrics metrics = model.measure(rows, usable_processors(), withheld);
    if (!metrics.contains(ours.metric)) {
      throw invalid_input("the rows give no " + ours.metric);
    }
    return metrics.at(ours.metric);
  };
  found.measured.ours = value(newer, table);
  found.measured.theirs = value(older, table_of_older);
  return found;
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
  const bool have_same_rows =
      ours.__isset.validation_rows && ours.validation_rows == theirs.validation_rows;
  if (ours.version == theirs.version || ours.labels != theirs.labels ||
      (have_same_rows && request.validation.empty())) {
    return std::nullopt;
  }
  const std::string newer = version_reference(ours.model, ours.version);
  const std::string older = version_reference(theirs.model, theirs.version);
  const engine::LocalModel our_model(fetch_model(link, file_of(ours)), newer);
  const engine::LocalModel their_model(fetch_model(link, file_of(theirs)), older);
  const table::Header& our_header = our_model.signature().encoder.header();
  const table::Header& their_header = their_model.signature().encoder.header();
  if (!have_same_targets(our_header, their_header)) {
    throw invalid_input(newer + " tells " + targets_text(our_header) + ", and " + older + " " +
                        targets_text(their_header) + "; --force promotes it all the same");
  }
  try {
    const Contest found = measure_both(ours, our_model, their_model, request.validation, link);
    wire::Remeasurement measured = found.measured;
    measured.against = theirs.version;
    console.err << "measured again on "
                << (request.validation.empty() ? "the validation rows of " + newer
                                               : request.validation)
                << ": " << ours.metric << ' ' << error_text(measured.ours) << " of " << newer
                << ", " << error_text(measured.theirs) << " of " << older << '\n'
                << found.remarks << std::flush;
    return measured;
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    throw invalid_input(newer + " cannot be compared with " + older +
                        " on the same rows: " + error.what() +
                        "; --validation FILE measures both, --force promotes it all the same");
  }
}

}  // namespace gradmill::client
