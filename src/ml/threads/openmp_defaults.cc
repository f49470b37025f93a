// The OpenMP settings of gradmill's executables. This file is not part of any library, because a
// library must leave the environment of its host process alone.
#include <cstdlib>
#include <string_view>

namespace {

// By default, OpenMP threads spin for milliseconds at a barrier and between regions. Nodes share
// their cores with other processes, so the spinning would delay the very thread that is awaited.
// OpenMP has no API for this setting. The priority makes this run before the runtime initialises.
[[gnu::constructor(101)]] void configure_openmp() {
  ::setenv("OMP_WAIT_POLICY", "passive", 0);  // NOLINT(concurrency-mt-unsafe): runs before main
}

// OpenMP's thread binding pins the main thread to one core, and with it all slots and child
// processes. XGBoost's shared runtime would do so before any constructor of the program runs. This
// function even precedes the initialisation of the C library, so it cannot use unsetenv().
void remove_thread_binding(int /*argc*/, char** /*argv*/, char** environment) {
  char** kept = environment;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment;
    if (!entry.starts_with("OMP_PROC_BIND=") && !entry.starts_with("OMP_PLACES=") &&
        !entry.starts_with("GOMP_CPU_AFFINITY=")) {
      *kept++ = *environment;
    }
  }
  *kept = nullptr;
}

[[gnu::used, gnu::section(".preinit_array")]] constexpr auto kBeforeLibraries =
    &remove_thread_binding;

}  // namespace
