#include "coordinator/store/load/disk_check.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/number.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/model_files.h"

namespace gradmill::coordinator {
namespace {

// Names in the table meta. The name of a folder follows the second.
constexpr const char* kDataGoneBelow = "data_gone_below";
constexpr const char* kBirthOf = "birth_of_";

/// Paths of what rows name in one folder.
struct ListedFiles {
  std::vector<std::string> all;
  std::vector<std::string> needed;  ///< Jobs that have ended can do without their data.
};

/// By the name of the folder.
std::map<std::string, ListedFiles> listed_files(const StatePaths& paths,
                                                const DatabaseContent& content) {
  std::vector<std::string> models;
  for (const NumberedModel& model : content.models) {
    models.push_back(model_path(paths, model.number));
  }
  const auto gone = content.meta.find(kDataGoneBelow);
  const std::uint64_t first_with_data =
      gone == content.meta.end() ? 0 : parse_integer<std::uint64_t>(gone->second).value_or(0);
  std::vector<std::string> jobs;
  ListedFiles shards;
  for (const auto& [definition, progress] : content.jobs) {
    jobs.push_back(paths.job_folder(definition));
    if (definition.number < first_with_data) {
      continue;
    }
    for (const BlobRef& ref : definition.specification->shards) {
      shards.all.push_back(paths.shard(ref.digest));
      if (!has_ended(progress.state)) {
        shards.needed.push_back(shards.all.back());
      }
    }
  }
  return {{"jobs", {jobs, jobs}}, {"models", {models, models}}, {"shards", shards}};
}

void refuse_unless_gone(const StatePaths& paths,
                        const std::string& folder,
                        const std::string& why) {
  if (!is_there(paths.gone(folder))) {
    throw invalid_input(
        "the state folder " + paths.root() + why +
        "; mount the disk that has it, or if it is gone for good, go on with: touch " +
        paths.gone(folder));
  }
}

}  // namespace

void require_some_files(const StatePaths& paths, const DatabaseContent& content) {
  for (const auto& [folder, files] : listed_files(paths, content)) {
    if (!files.needed.empty() && std::ranges::none_of(files.needed, is_there)) {
      refuse_unless_gone(
          paths, folder, " has nothing in " + folder + "/ of what its database lists");
    }
  }
}

void require_same_disks(const StatePaths& paths, const DatabaseContent& content) {
  for (const auto& [folder, files] : listed_files(paths, content)) {
    const auto birth = content.meta.find(kBirthOf + folder);
    if (birth != content.meta.end() && birth->second != birth_of(paths.at(folder)) &&
        !std::ranges::all_of(files.all, is_there)) {
      refuse_unless_gone(paths,
                         folder,
                         " has another " + folder +
                             "/ than at its last start, without some of what its database lists");
    }
  }
}

void note_disks(const StatePaths& paths, std::uint64_t next_number, Database& database) {
  for (const std::string folder : {"jobs", "models", "shards"}) {
    database.put_meta(kBirthOf + folder, birth_of(paths.at(folder)));
  }
  if (is_there(paths.gone("shards"))) {
    database.put_meta(kDataGoneBelow, std::to_string(next_number));
  }
}

}  // namespace gradmill::coordinator
