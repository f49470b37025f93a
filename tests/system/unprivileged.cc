#include "system/unprivileged.h"

#include <unistd.h>

#include <filesystem>
#include <stdexcept>

#include "support/paths.h"

namespace gradmill::system_test {
namespace {

namespace fs = std::filesystem;

constexpr uid_t kNobody = 65534;
constexpr std::chrono::seconds kEnd{20};

}  // namespace

Unprivileged::Unprivileged() : by_setpriv_(::geteuid() == 0) {
  fs::permissions(programs_.path(), fs::perms::owner_all | fs::perms::others_exec);
}

Ended Unprivileged::run(const std::string& program,
                        const std::vector<std::string>& arguments) const {
  std::vector<std::string> words;
  if (by_setpriv_) {
    // The libraries may be in root's home directory, which a path through /proc bypasses.
    words = {"/bin/sh",
             "-c",
             "exec 8<\"$0/conda/lib\" 9<\"$0/conda-tests/lib\" && "
             "LD_LIBRARY_PATH=/proc/self/fd/8:/proc/self/fd/9 "
             "exec setpriv --reuid=65534 --regid=65534 --clear-groups \"$@\"",
             source_path("build")};
  }
  words.push_back(programs_.path(program));
  fs::copy_file(build_path("bin/") + program, words.back(), fs::copy_options::overwrite_existing);
  words.insert(words.end(), arguments.begin(), arguments.end());
  Process process(words, "/");
  const int code = process.wait(kEnd);
  return {code, process.out(), process.err()};
}

void Unprivileged::own(const std::string& path) const {
  if (by_setpriv_ && ::chown(path.c_str(), kNobody, kNobody) != 0) {
    throw std::runtime_error("chown " + path);
  }
}

}  // namespace gradmill::system_test
