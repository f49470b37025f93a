// Memory that is freed, and still counts as the process's.
#pragma once

#include <malloc.h>

namespace gradmill {

/// Gives freed pages back to the system. The allocator keeps them, also where nothing that comes
/// later, in larger pieces or of another thread, can use them. May take milliseconds. Thread-safe.
inline void give_back_freed_memory() { ::malloc_trim(0); }

}  // namespace gradmill
