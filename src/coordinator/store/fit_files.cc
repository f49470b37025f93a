#include "coordinator/store/fit_files.h"

#include <array>
#include <optional>

#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/json/stored_texts.h"
#include "ml/ensemble.h"

namespace gradmill::coordinator {
namespace {

std::optional<FinishedFit> parse_fit(std::string_view bytes, const JobSpecification& job) try {
  const std::optional<Sealed> sealed = unseal(bytes, FileKind::kFit, 2);
  const std::string owner = job_digest(job).hex();
  if (!sealed || !sealed->sections[0].starts_with(owner)) {
    return std::nullopt;
  }
  const std::vector<TaskReport> tasks = tasks_of(sealed->sections[0].substr(owner.size()));
  const ml::TrainingRule& rule = job.training().rule;
  if (tasks.size() != 1 || tasks[0].shard >= ml::fit_count(rule) ||
      sealed->sections[1].size() != ml::fit_result_range(rule, tasks[0].shard).bytes) {
    return std::nullopt;
  }
  return FinishedFit{tasks[0], make_blob(std::string(sealed->sections[1]))};
} catch (const Damage&) {
  return std::nullopt;
}

}  // namespace

std::string fit_path(const std::string& folder, std::uint32_t fit) {
  return folder + "/" + std::string(kFitPrefix) + std::to_string(fit + 1);
}

bool is_waiting_fit(std::string_view name, const StoredProgress& progress) {
  return name.starts_with(kFitPrefix) && !has_ended(progress.state) &&
         number_in<std::uint32_t>(name.substr(kFitPrefix.size())).value_or(0) > progress.round;
}

FileContent fit_file(std::uint64_t commit,
                     const JobSpecification& job,
                     const FinishedFit& fit,
                     const AheadFiles& ahead) {
  FileContent content;
  const std::array<std::string_view, 2> sections = {
      content.keep(job_digest(job).hex() + text_of(std::vector{fit.task})), *fit.result.bytes};
  return ahead.seal(FileKind::kFit, commit, sections, std::move(content));
}

LargeSections large_sections(const FinishedFit& fit) {
  return {.kind = FileKind::kFit, .sections = {*fit.result.bytes}, .owners = {fit.result.bytes}};
}

std::vector<FinishedFit> read_fits(const std::string& folder,
                                   const JobSpecification& job,
                                   const StoredProgress& progress) {
  std::vector<FinishedFit> fits;
  const std::string start = folder + "/";
  for (const std::string& name : names_below(folder)) {
    const auto bytes =
        is_waiting_fit(name, progress)
            ? read_if_there(start + name, ml::network_bytes(job.training().rule) + kTextBytesMax)
            : std::nullopt;
    if (auto fit = bytes ? parse_fit(*bytes, job) : std::nullopt) {
      fits.push_back(*std::move(fit));
    }
  }
  return fits;
}

}  // namespace gradmill::coordinator
