// Loads a shared library on its first call, because relocating it takes much of the client's
// start-up time, and most commands do not need it.
//
// The other files here define a stub for every function that gradmill uses from one library, so the
// linker drops it. Only the client's executable has them. GRADMILL_SONAME names the library.
#pragma once

#include <dlfcn.h>

namespace gradmill::delay_load {

/// Returns the function that `stub` stands for, or null if the library cannot be loaded.
/// Thread-safe.
template <auto stub>
decltype(stub) original(const char* name) {
  static void* const function = [name] {
    // A wheel renames the library, so scripts/package makes it a direct dependency again.
    void* const linked = ::dlsym(RTLD_NEXT, name);
    void* const library =
        linked != nullptr ? nullptr : ::dlopen(GRADMILL_SONAME, RTLD_NOW | RTLD_LOCAL);
    return library == nullptr ? linked : ::dlsym(library, name);
  }();
  return reinterpret_cast<decltype(stub)>(function);
}

}  // namespace gradmill::delay_load
