#include "client/commands/remeasurement.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/processors.h"
#include "client/commands/model_source.h"
#include "client/link/lookups.h"
#include "client/report/figures.h"
#include "engine/local_prediction.h"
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

/// Rows that went through one encoder have lost the words that it does not know, and so would be
/// unfair to a model that knows them.
void check_keeps_words(const table::Encoder& ours, const table::Encoder& theirs) {
  std::map<std::string_view, const table::EncodedColumn*> by_name;
  for (const table::EncodedColumn& column : theirs.columns()) {
    by_name.emplace(column.name, &column);
  }
  for (const table::EncodedColumn& column : ours.columns()) {
    const auto other = by_name.find(column.name);
    if (other == by_name.end()) {
      continue;
    }
    const auto* const kept = std::get_if<table::CategoryInput>(&column.input);
    const auto* const known = std::get_if<table::CategoryInput>(&other->second->input);
    if ((kept == nullptr) != (known == nullptr) ||
        (kept != nullptr && !std::includes(kept->values.begin(),
                                           kept->values.end(),
                                           known->values.begin(),
                                           known->values.end()))) {
      throw invalid_input("its validation rows do not keep all values of column " +
                          formats::in_quotes(column.name) + " that the other one knows");
    }
  }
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

std::string rows_text(const engine::Rows& rows) {
  return "row " + std::to_string(rows.front() + 1) +
         (rows.size() > 1 ? " and " + std::to_string(rows.size() - 1) + " more" : "");
}

struct Contest {
  wire::Remeasurement measured;
  /// The old version is far off there. They count for neither, else they would decide against it.
  engine::Rows left_out;
  /// Only the new one is. They count: it must not get the alias by rows that it is spared.
  engine::Rows deciding;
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
  if (file.empty()) {
    check_keeps_words(newer.signature().encoder, older.signature().encoder);
  }
  std::optional<table::Table> adopted;
  if (older.signature().encoder.header() != newer.signature().encoder.header()) {
    older.signature().adopt(adopted.emplace(table), "the table of its rows");
  }
  const table::Table& table_of_older = adopted ? *adopted : table;
  Contest found;
  found.left_out = older.far_off_rows(table_of_older, usable_processors(), withheld);
  withheld.insert(withheld.end(), found.left_out.begin(), found.left_out.end());
  std::ranges::sort(withheld);
  found.deciding = newer.far_off_rows(table, usable_processors(), withheld);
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

/// Lines for people; `newer` and `older` are what the versions are called.
std::string far_rows_text(const Contest& found,
                          const std::string& newer,
                          const std::string& older) {
  std::string text;
  if (!found.left_out.empty()) {
    text += "left out for both: " + rows_text(found.left_out) + ", where " + older +
            " is far off, as by a code for a gap\n";
  }
  if (!found.deciding.empty()) {
    text += newer + " is far off in " + rows_text(found.deciding) +
            "; if that is by a code for a gap, take it out\n";
  }
  return text;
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
                << far_rows_text(found, newer, older) << std::flush;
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
