#include "coordinator/store/job_files.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/durable_file.h"
#include "base/error.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/sealed_file.h"
#include "ml/topology.h"

namespace gradmill::coordinator {
namespace {

void find_files(FoundJob& job) {
  for (const std::string& name : names_below(job.path)) {
    if (const auto round = round_in(name)) {
      job.generations.insert(*round);
    } else if (const auto first_row = first_row_in(name)) {
      job.predicted[*first_row] = bytes_of_real_file(job.path + "/" + name).value_or(0);
    }
  }
}

/// The number in the name of a job's folder.
std::optional<std::uint64_t> number_of_folder(const std::string& name) {
  const std::size_t dash = name.find('-');
  return dash == std::string::npos
             ? std::nullopt
             : number_in<std::uint64_t>(std::string_view(name).substr(0, dash));
}

bool has_own_file(const std::string& folder) {
  return is_own_file(definition_path(folder)) || !own_files_in(folder).empty();
}

/// Of the network that the job trains; 0 if it trains none.
std::uint64_t parameters_of(const JobSpecification& job) {
  return job.prediction() != nullptr ? 0 : ml::parameter_count(job.training().rule.topology);
}

/// In a prediction job, the bytes of the model file.
std::uint64_t weights_bytes_of(const JobSpecification& job) {
  if (const PredictionPlan* const plan = job.prediction()) {
    return plan->model.file.bytes;
  }
  return ml::weight_bytes(job.training().rule);
}

std::string_view bytes_of(const std::vector<double>& numbers) {
  return {reinterpret_cast<const char*>(numbers.data()), numbers.size() * sizeof(double)};
}

/// The doubles in `bytes`: none, or `count`.
std::optional<std::vector<double>> doubles_in(std::string_view bytes, std::uint64_t count) {
  if (!bytes.empty() && bytes.size() != count * sizeof(double)) {
    return std::nullopt;
  }
  std::vector<double> numbers(bytes.size() / sizeof(double));
  if (!bytes.empty()) {
    std::memcpy(numbers.data(), bytes.data(), bytes.size());
  }
  return numbers;
}

/// What a file says that has one text alone.
template <class Parse>
auto parse_text(std::string_view bytes, FileKind kind, Parse parse)
    -> std::optional<FromFile<decltype(parse(std::string_view{}))>> {
  const auto sealed = unseal(bytes, kind, 1);
  if (!sealed) {
    return std::nullopt;
  }
  try {
    return FromFile<decltype(parse(std::string_view{}))>{parse(sealed->sections[0]),
                                                         sealed->commit};
  } catch (const Damage&) {
    return std::nullopt;
  }
}

Blob blob_of(const BlobRef& ref, std::string_view bytes) {
  return {ref, std::make_shared<const std::string>(bytes)};
}

}  // namespace

std::string StatePaths::at(std::string_view name) const { return root_ + "/" + std::string(name); }

std::vector<std::string> StatePaths::names() const { return names_below(root_ + "/"); }

std::string StatePaths::shard(const Digest& digest) const { return shards() + "/" + digest.hex(); }

std::string StatePaths::job_folder(const Definition& definition) const {
  return jobs() + "/" + name_of_folder(definition);
}

std::vector<FoundJob> find_jobs(const StatePaths& paths, const std::set<std::string>& left_out) {
  std::vector<FoundJob> found;
  for (const std::string& name : names_below(paths.jobs())) {
    const std::string path = paths.jobs() + "/" + name;
    const std::optional<std::uint64_t> number = number_of_folder(name);
    if (number && !left_out.contains(name) && is_real_folder(path) && has_own_file(path)) {
      find_files(found.emplace_back(FoundJob{*number, name, path, {}, {}}));
    }
  }
  std::sort(found.begin(), found.end(), [](const FoundJob& a, const FoundJob& b) {
    return std::pair(a.number, a.name) < std::pair(b.number, b.name);
  });
  return found;
}

std::vector<std::string> find_unfinished_jobs(const StatePaths& paths) {
  std::vector<std::string> found;
  for (const std::string& name : names_below(paths.jobs())) {
    const std::string path = paths.jobs() + "/" + name;
    if (is_unfinished(path)) {
      found.push_back(path);
    }
  }
  return found;
}

std::string name_of_folder(const Definition& definition) {
  return std::to_string(definition.number) + "-" + definition.job;
}

bool is_folder_of(const FoundJob& folder, const Definition& definition) {
  return folder.name == name_of_folder(definition);
}

std::vector<std::string> leftovers_in(const FoundJob& job) {
  const auto definition = read_definition(job.path);
  if (definition && !is_folder_of(job, definition->value)) {
    return {};
  }
  std::vector<std::string> names = own_files_in(job.path);
  if (!definition) {
    std::erase_if(names, [](const std::string& name) { return !is_temporary_name(name); });
  }
  return names;
}

std::string definition_path(const std::string& folder) {
  return folder + "/" + std::string(kDefinitionName);
}
std::string state_path(const std::string& folder) { return folder + "/state"; }
std::string weights_path(const std::string& folder, std::uint32_t round) {
  return folder + "/" + std::string(kWeightsPrefix) + std::to_string(round);
}

std::optional<std::uint32_t> round_in(std::string_view name) {
  return name.starts_with(kWeightsPrefix)
             ? number_in<std::uint32_t>(name.substr(kWeightsPrefix.size()))
             : std::nullopt;
}

std::optional<std::uint64_t> first_row_in(std::string_view name) {
  return name.starts_with(kPredictionsPrefix)
             ? number_in<std::uint64_t>(name.substr(kPredictionsPrefix.size()))
             : std::nullopt;
}

std::optional<std::string> read_if_there(const std::string& path, std::uint64_t bytes_max) {
  if (const auto bytes = bytes_of_real_file(path); !bytes || *bytes > bytes_max) {
    return std::nullopt;
  }
  try {
    return read_file(path, bytes_max);
  } catch (const Error&) {
    if (is_real_file(path)) {
      throw;  // It may be well: taking it for damaged would throw good rounds away.
    }
    return std::nullopt;  // A commit has removed it since the look above.
  }
}

bool is_stored(const StatePaths& paths, const Blob& blob) {
  const auto there = read_if_there(paths.shard(blob.ref.digest), blob.ref.bytes);
  return there && *there == *blob.bytes;
}

std::optional<Blob> read_shard(const StatePaths& paths, const BlobRef& ref) {
  std::optional<std::string> bytes = read_if_there(paths.shard(ref.digest), ref.bytes);
  if (!bytes) {
    return std::nullopt;
  }
  Blob found = make_blob(*std::move(bytes));
  return found.ref == ref ? std::optional(std::move(found)) : std::nullopt;
}

std::string numbered(std::uint64_t number, const StoredProgress& progress) {
  return std::to_string(number) + "\n" + text_of(progress);
}

StoredProgress progress_of_job(std::uint64_t number, std::string_view text) {
  const std::string start = std::to_string(number) + "\n";
  if (!text.starts_with(start)) {
    throw Damage("belongs to another job");
  }
  return progress_of(text.substr(start.size()));
}

FileContent definition_file(std::uint64_t commit, std::string text) {
  FileContent content;
  const std::array sections = {content.keep(std::move(text))};
  return seal(FileKind::kJob, commit, sections, std::move(content));
}

std::optional<FromFile<Definition>> parse_definition(std::string_view bytes) {
  std::string owner;
  auto found = parse_text(bytes, FileKind::kJob, [&](std::string_view text) {
    owner = owner_in(text);
    return definition_of(text);
  });
  if (found) {
    found->owner = std::move(owner);
  }
  return found;
}

std::optional<FromFile<Definition>> read_definition(const std::string& folder) {
  const auto bytes = read_if_there(definition_path(folder), kTextBytesMax);
  return bytes ? parse_definition(*bytes) : std::nullopt;
}

FileContent state_file(std::uint64_t commit, std::uint64_t number, const StoredProgress& progress) {
  FileContent content;
  const std::array sections = {content.keep(numbered(number, progress))};
  return seal(FileKind::kState, commit, sections, std::move(content));
}

std::optional<FromFile<StoredProgress>> parse_state(std::string_view bytes, std::uint64_t number) {
  return parse_text(bytes, FileKind::kState, [&](std::string_view text) {
    return progress_of_job(number, text);
  });
}

std::optional<FromFile<StoredProgress>> read_state(const std::string& folder,
                                                   std::uint64_t number) {
  const auto bytes = read_if_there(state_path(folder), kTextBytesMax);
  return bytes ? parse_state(*bytes, number) : std::nullopt;
}

Blob first_weights_of(const JobAdded& added) {
  return added.specification->prediction() == nullptr ? added.weights
                                                      : blob_of(added.weights.ref, {});
}

FileContent weights_file(std::uint64_t commit,
                         std::uint64_t number,
                         const StoredProgress& progress,
                         const Checkpoint& checkpoint,
                         const AheadFiles* ahead) {
  FileContent content;
  std::vector<std::string_view> sections = large_sections(checkpoint).sections;
  sections.insert(sections.begin(), content.keep(numbered(number, progress)));
  return ahead != nullptr ? ahead->seal(FileKind::kWeights, commit, sections, std::move(content))
                          : seal(FileKind::kWeights, commit, sections, std::move(content));
}

LargeSections large_sections(const Checkpoint& checkpoint) {
  const ml::ServerState& server = *checkpoint.server;
  LargeSections large{.kind = FileKind::kWeights,
                      .sections = {*checkpoint.weights.bytes,
                                   bytes_of(server.first),
                                   bytes_of(server.second),
                                   std::string_view{}},
                      .owners = {checkpoint.weights.bytes}};
  if (!server.first.empty() || !server.second.empty()) {
    large.owners.push_back(checkpoint.server);
  }
  if (checkpoint.best_round > 0 && checkpoint.best_round != checkpoint.round) {
    large.sections[3] = *checkpoint.best_weights.bytes;
    large.owners.push_back(checkpoint.best_weights.bytes);
  }
  return large;
}

std::optional<FromFile<Generation>> read_generation(const std::string& folder,
                                                    const Definition& definition,
                                                    std::uint32_t round) {
  const std::uint64_t count = parameters_of(*definition.specification);
  const std::uint64_t weights_bytes = weights_bytes_of(*definition.specification);
  const std::uint64_t bytes_max = 2 * weights_bytes + 2 * count * sizeof(double) + kTextBytesMax;
  const auto bytes = read_if_there(weights_path(folder, round), bytes_max);
  return bytes ? parse_generation(*bytes, definition, round) : std::nullopt;
}

std::optional<FromFile<Generation>> parse_generation(std::string_view bytes,
                                                     const Definition& definition,
                                                     std::uint32_t round) {
  const std::uint64_t count = parameters_of(*definition.specification);
  const std::uint64_t weights_bytes = weights_bytes_of(*definition.specification);
  const auto sealed = unseal(bytes, FileKind::kWeights, 5);
  if (!sealed) {
    return std::nullopt;
  }
  FromFile<Generation> found;
  found.commit = sealed->commit;
  StoredProgress& progress = found.value.progress;
  try {
    progress = progress_of_job(definition.number, sealed->sections[0]);
  } catch (const Damage&) {
    return std::nullopt;
  }
  const bool has_best = progress.best_round > 0 && progress.best_round != round;
  auto first = doubles_in(sealed->sections[2], count);
  auto second = doubles_in(sealed->sections[3], count);
  const bool is_named =
      definition.specification->prediction() != nullptr && sealed->sections[1].empty();
  if (progress.round != round || (!is_named && sealed->sections[1].size() != weights_bytes) ||
      sealed->sections[4].size() != (has_best ? weights_bytes : 0) || !first || !second) {
    return std::nullopt;
  }
  Checkpoint& checkpoint = found.value.checkpoint;
  checkpoint.round = round;
  checkpoint.weights = blob_of(progress.weights, sealed->sections[1]);
  checkpoint.server = std::make_shared<const ml::ServerState>(
      ml::ServerState{std::move(*first), std::move(*second)});
  checkpoint.best_round = progress.best_round;
  checkpoint.best_error = progress.best_error;
  checkpoint.rows_left_out = progress.rows_left_out;
  checkpoint.exact = progress.exact;
  checkpoint.errors = progress.errors;
  if (progress.best_round > 0) {
    checkpoint.best_weights =
        has_best ? blob_of(progress.best_weights, sealed->sections[4]) : checkpoint.weights;
  }
  return found;
}

}  // namespace gradmill::coordinator
