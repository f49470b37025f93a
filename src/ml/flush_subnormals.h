// Subnormal numbers count as zero while training: arithmetic on them is a hundred times slower, and
// moments that decay towards zero would be full of them.
#pragma once

#ifdef __SSE2__
#include <xmmintrin.h>
#endif

namespace gradmill::ml {

/// For as long as it lives, operations of this thread take and give zero for subnormal numbers; or,
/// without `Flushes`, they compute with them.
template <bool Flushes>
class SubnormalMode {
 public:
#ifdef __SSE2__
  SubnormalMode() : before_(_mm_getcsr()) {
    _mm_setcsr(Flushes ? before_ | kFlush : before_ & ~kFlush);
  }
  ~SubnormalMode() { _mm_setcsr(before_); }
#else
  SubnormalMode() = default;
  ~SubnormalMode() = default;
#endif
  SubnormalMode(const SubnormalMode&) = delete;
  SubnormalMode& operator=(const SubnormalMode&) = delete;

 private:
#ifdef __SSE2__
  // Flush to zero, and denormals are zero.
  static constexpr unsigned kFlush = 0x8040;
  unsigned before_;
#endif
};

using FlushSubnormals = SubnormalMode<true>;
/// For work within parallel_for() that must give the bits which it gives on a node, outside of it.
using KeepSubnormals = SubnormalMode<false>;

}  // namespace gradmill::ml
