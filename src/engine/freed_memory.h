// Rows change their form several times on the way from a table to a kernel.
#pragma once

#include <malloc.h>

namespace gradmill::engine {

/// Gives freed pages back to the system. The allocator would keep those of the old form, although
/// the new one, in larger pieces or of another thread, cannot use them. Thread-safe.
inline void give_back_freed_memory() { ::malloc_trim(0); }

}  // namespace gradmill::engine
