#include "base/program/thread_options.h"

#include <cstdlib>
#include <string>

#include "base/number.h"

namespace gradmill::program {
namespace {

constexpr int kMaxThreads = 1024;

}  // namespace

std::optional<int> omp_num_threads() {
  // The programs never modify their environment.
  const char* const value = std::getenv("OMP_NUM_THREADS");  // NOLINT(concurrency-mt-unsafe)
  const std::string list = value == nullptr ? "" : value;
  std::string first = list.substr(0, list.find(','));
  // OpenMP allows white space around a value.
  first.erase(first.find_last_not_of(" \t") + 1);
  first.erase(0, first.find_first_not_of(" \t"));
  const std::optional<int> threads = parse_integer<int>(first);
  return threads && *threads >= 1 && *threads <= kMaxThreads ? threads : std::nullopt;
}

std::optional<int> read_threads_option(const Arguments& arguments) {
  if (arguments.given("--threads")) {
    return static_cast<int>(arguments.integer("--threads", 1, kMaxThreads));
  }
  return omp_num_threads();
}

}  // namespace gradmill::program
