#include "coordinator/store/load/disk_check.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "base/error.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/model_files.h"

namespace gradmill::coordinator {
namespace {

// Names in the table meta. The name of a folder follows the second.
constexpr const char* kDataGone = "data_gone";
constexpr const char* kBirthOf = "birth_of_";

/// Paths of what rows name in one folder.
struct ListedFiles {
  std::vector<std::string> all;
  std::vector<std::string> needed;  ///< Without any of these the folder is taken for empty.
};

std::set<std::uint64_t> jobs_without_data(const DatabaseContent& content) {
  const auto words = content.meta.find(kDataGone);
  std::istringstream numbers(words == content.meta.end() ? "" : words->second);
  return {std::istream_iterator<std::uint64_t>(numbers), {}};
}

std::vector<std::string> data_of(const StatePaths& paths, const Definition& job) {
  std::vector<std::string> files;
  for (const BlobRef& ref : job.specification->shards) {
    files.push_back(paths.shard(ref.digest));
  }
  return files;
}

/// By the name of the folder.
std::map<std::string, ListedFiles> listed_files(const StatePaths& paths,
                                                const DatabaseContent& content) {
  ListedFiles models;
  for (const NumberedModel& model : content.models) {
    models.all.push_back(model_path(paths, model.number));
  }
  models.needed = models.all;
  const std::set<std::uint64_t> without_data = jobs_without_data(content);
  ListedFiles jobs;
  ListedFiles shards;
  for (const auto& [definition, progress] : content.jobs) {
    jobs.needed.push_back(paths.job_folder(definition));
    jobs.all.push_back(weights_path(paths.job_folder(definition), progress.round));
    if (without_data.contains(definition.number)) {
      continue;
    }
    for (const std::string& file : data_of(paths, definition)) {
      shards.all.push_back(file);
      if (!has_ended(progress.state)) {  // The others can do without their data.
        shards.needed.push_back(file);
      }
    }
  }
  return {{"jobs", jobs}, {"models", models}, {"shards", shards}};
}

bool is_another(const StatePaths& paths,
                const DatabaseContent& content,
                const std::string& folder) {
  const auto birth = content.meta.find(kBirthOf + folder);
  return birth != content.meta.end() && birth->second != birth_of(paths.at(folder));
}

void refuse_unless_gone(const StatePaths& paths,
                        const std::string& folder,
                        const std::string& why) {
  if (!is_empty_file(paths.gone(folder))) {
    throw invalid_input(
        "the state directory " + paths.root() + why +
        "; mount the disk that holds them, or confirm that they are permanently lost with: touch " +
        paths.gone(folder));
  }
}

}  // namespace

void require_disks(const StatePaths& paths, const DatabaseContent& content) {
  const bool is_copy = is_another(paths, content, ".");
  for (const auto& [folder, files] : listed_files(paths, content)) {
    if (!files.needed.empty() && std::ranges::none_of(files.needed, is_there)) {
      refuse_unless_gone(
          paths, folder, " is missing all files in " + folder + "/ that its database lists");
    }
    if (!is_copy && is_another(paths, content, folder) &&
        !std::ranges::all_of(files.all, is_there)) {
      refuse_unless_gone(
          paths,
          folder,
          " has a different " + folder +
              "/ than at the last start and is missing files that its database lists");
    }
  }
}

void note_disks(const StatePaths& paths, const DatabaseContent& content, Database& database) {
  for (const std::string folder : {".", "jobs", "models", "shards"}) {
    database.put_meta(kBirthOf + folder, birth_of(paths.at(folder)));
  }
  if (!is_empty_file(paths.gone("shards"))) {
    return;
  }
  std::string numbers;
  for (const auto& [definition, progress] : content.jobs) {
    if (!std::ranges::all_of(data_of(paths, definition), is_there)) {
      numbers += std::to_string(definition.number) + " ";
    }
  }
  database.put_meta(kDataGone, numbers);
}

}  // namespace gradmill::coordinator
