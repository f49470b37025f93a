#include "ml/kernel/kernels.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/error.h"

namespace gradmill::ml {

// kernel_table.cc is compiled once per namespace. CMakeLists.txt selects the instruction sets.
namespace isa_native {
const Kernels& all();
}
namespace isa_baseline {
const Kernels& all();
}
namespace isa_avx2 {
const Kernels& all();
}
namespace isa_avx512 {
const Kernels& all();
}

namespace {

#ifndef GRADMILL_HAS_NATIVE
// Detect x86-64-v3 and v4 by their features, because not all compilers know the level names.
[[maybe_unused]] bool has_avx2() {
  return __builtin_cpu_supports("avx2") != 0 && __builtin_cpu_supports("fma") != 0 &&
         __builtin_cpu_supports("bmi2") != 0;
}
[[maybe_unused]] bool has_avx512() {
  return has_avx2() && __builtin_cpu_supports("avx512f") != 0 &&
         __builtin_cpu_supports("avx512bw") != 0 && __builtin_cpu_supports("avx512cd") != 0 &&
         __builtin_cpu_supports("avx512dq") != 0 && __builtin_cpu_supports("avx512vl") != 0;
}
#endif

/// Lists the supported kernel sets, narrowest first. The first set needs no CPU check, because the
/// rest of the binary already requires its instructions.
std::vector<const Kernels*> found_kernels() {
  std::vector<const Kernels*> found;
#ifdef GRADMILL_HAS_NATIVE
  found.push_back(&isa_native::all());
#endif
#ifdef GRADMILL_HAS_BASELINE
  found.push_back(&isa_baseline::all());
#endif
#ifdef GRADMILL_HAS_AVX2
  if (found.empty() || has_avx2()) {
    found.push_back(&isa_avx2::all());
  }
#endif
#ifdef GRADMILL_HAS_AVX512
  if (found.empty() || has_avx512()) {
    found.push_back(&isa_avx512::all());
  }
#endif
  return found;
}

/// Returns the instruction set that the environment selects, or an empty string.
std::string requested_set() {
  const char* const name = std::getenv("GRADMILL_KERNEL");  // NOLINT(concurrency-mt-unsafe)
  return name != nullptr ? name : "";
}

const Kernels& chosen_kernels() {
  for (const Kernels* const set : runnable_kernels()) {
    if (set->name == requested_set()) {
      return *set;
    }
  }
  return *runnable_kernels().back();
}

KernelChoice choice_of_process = KernelChoice::kGradmill;

}  // namespace

std::span<const Kernels* const> runnable_kernels() {
  static const std::vector<const Kernels*> found = found_kernels();
  return found;
}

const Kernels& kernels() {
  static const Kernels& chosen = chosen_kernels();
  return chosen;
}

KernelChoice kernel_from_name(std::string_view name) {
  const auto found = std::find(kKernelNames.begin(), kKernelNames.end(), name);
  GRADMILL_CHECK(found != kKernelNames.end());
  return static_cast<KernelChoice>(found - kKernelNames.begin());
}

void choose_kernel(KernelChoice choice) {
  const std::string requested = requested_set();
  if (!requested.empty() && requested != kernels().name) {
    std::string names;
    for (const Kernels* const set : runnable_kernels()) {
      names += (names.empty() ? "" : ", ") + std::string(set->name);
    }
    throw invalid_input("GRADMILL_KERNEL: this machine cannot run '" + requested +
                        "'; supported kernels: " + names);
  }
  choice_of_process = choice;
}

KernelChoice chosen_kernel() { return choice_of_process; }

}  // namespace gradmill::ml
