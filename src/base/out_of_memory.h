// The report of a std::bad_alloc.
#pragma once

namespace gradmill {

/// What to tell the user who has started this process.
inline constexpr const char* kOutOfMemoryAdvice =
    "out of memory; give the process more memory (see ulimit -v and any container limit), or use "
    "fewer threads, less data or a smaller model";

}  // namespace gradmill
