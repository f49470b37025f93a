// Training flushes subnormal numbers to zero. Arithmetic on them is about a hundred times slower,
// and decaying optimiser moments would produce many of them.
#pragma once

#ifdef __SSE2__
#include <xmmintrin.h>
#endif

namespace gradmill::ml {

/// A scope guard that sets the calling thread's floating-point mode. If `Flushes` is true,
/// subnormal operands and results are treated as zero; otherwise they follow IEEE 754.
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
  // The MXCSR bits FTZ (flush to zero) and DAZ (denormals are zero).
  static constexpr unsigned kFlush = 0x8040;
  unsigned before_;
#endif
};

using FlushSubnormals = SubnormalMode<true>;
using KeepSubnormals = SubnormalMode<false>;

}  // namespace gradmill::ml
