// The OpenMP settings of gradmill's executables. This file is not part of any library, because a
// library must leave the environment of its host process alone.
#include <cstdlib>

namespace {

// By default, OpenMP threads spin for milliseconds at a barrier and between regions. Nodes share
// their cores with other processes, so the spinning would delay the very thread that is awaited.
// OpenMP's thread binding is disabled because it pins the main thread to one core, and with it all
// slots and child processes. OpenMP has no API for these settings. The priority makes this run
// before the runtime initialises.
[[gnu::constructor(101)]] void configure_openmp() {
  ::setenv("OMP_PROC_BIND", "false", 1);      // NOLINT(concurrency-mt-unsafe): runs before main
  ::setenv("OMP_WAIT_POLICY", "passive", 0);  // NOLINT(concurrency-mt-unsafe): runs before main
}

}  // namespace
