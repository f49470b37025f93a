// Whether a sanitizer watches this program, and those that it starts.
#pragma once

namespace gradmill {

/// With one, all calculation takes ten to thirty times as long, and a process needs address space
/// without limit and keeps what it has freed.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kSanitized = true;
#else
inline constexpr bool kSanitized = false;
#endif

}  // namespace gradmill
