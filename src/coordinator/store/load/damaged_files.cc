#include "coordinator/store/load/damaged_files.h"

#include <filesystem>
#include <system_error>

#include "coordinator/store/files/file_identity.h"

namespace gradmill::coordinator {

void keep_damaged(const StatePaths& paths,
                  FileSystem& files,
                  const std::string& path,
                  const std::string& name,
                  std::vector<std::string>& notes) {
  const auto move_into = [&](const std::string& folder) {
    files.make_folder(folder);
    const std::string kept = folder + "/" + name;
    files.rename(path, is_there(kept) ? free_name(kept + "-") : kept);
  };
  try {
    move_into(paths.damaged());
  } catch (const std::system_error& error) {
    if (error.code() != std::errc::cross_device_link) {
      throw;
    }
    const std::string beside =
        std::filesystem::path(path).parent_path().filename().string() + "/damaged";
    move_into(paths.at(beside));
    notes.push_back(name + " is kept on its own disk, in " + beside + "/");
  }
}

}  // namespace gradmill::coordinator
