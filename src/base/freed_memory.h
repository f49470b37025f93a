// Reduces the resident memory of the process.
#pragma once

#include <malloc.h>

namespace gradmill {

/// Returns the allocator's free pages to the operating system. May take milliseconds. Thread-safe.
inline void release_freed_memory() { ::malloc_trim(0); }

}  // namespace gradmill
