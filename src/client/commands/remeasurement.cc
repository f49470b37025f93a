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

/// `newer` is the model of `ours`.
wire::Remeasurement measure_both(const wire::ModelDetails& ours,
                                 const engine::LocalModel& newer,
                                 const engine::LocalModel& older,
                                 const std::string& file,
                                 CoordinatorClient& link) {
  engine::Rows incomplete;  // They count against both.
  table::Table table = file.empty() ? validation_rows_of(ours, newer.signature(), link)
                                    : read_rows_for(newer.signature(), {file}, &incomplete);
  if (file.empty()) {
    check_keeps_words(newer.signature().encoder, older.signature().encoder);
  }
  const auto value = [&](const engine::LocalModel& model) {
    const Metrics metrics = model.measure(table, usable_processors(), incomplete);
    if (!metrics.contains(ours.metric)) {
      throw invalid_input("the rows give no " + ours.metric);
    }
    return metrics.at(ours.metric);
  };
  wire::Remeasurement measured;
  measured.ours = value(newer);
  if (older.signature().encoder.header() != newer.signature().encoder.header()) {
    older.signature().adopt(table, "the table of its rows");
  }
  measured.theirs = value(older);
  return measured;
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
    wire::Remeasurement measured =
        measure_both(ours, our_model, their_model, request.validation, link);
    measured.against = theirs.version;
    console.err << "measured again on "
                << (request.validation.empty() ? "the validation rows of " + newer
                                               : request.validation)
                << ": " << ours.metric << ' ' << error_text(measured.ours) << " of " << newer
                << ", " << error_text(measured.theirs) << " of " << older << '\n'
                << std::flush;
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
