// The report of a std::bad_alloc.
#pragma once

namespace gradmill {

/// The message for a process that has run out of memory, with the remedies.
inline constexpr const char* kOutOfMemoryAdvice =
    "out of memory; give the process more memory (see ulimit -v and any container limit), or use "
    "fewer threads, less data or a smaller model";

}  // namespace gradmill
