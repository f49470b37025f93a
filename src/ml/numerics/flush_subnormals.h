// Training flushes subnormal numbers to zero. Arithmetic on them is about a hundred times slower,
// and decaying optimiser moments would produce many of them.
#pragma once

#include <cstdint>

#ifdef __x86_64__
#include <xmmintrin.h>
#endif

namespace gradmill::ml {

/// A scope guard that sets the calling thread's floating-point mode. If `Flushes` is true,
/// subnormal operands and results are treated as zero; otherwise they follow IEEE 754.
template <bool Flushes>
class SubnormalMode {
 public:
  SubnormalMode() { set_control(Flushes ? before_ | kFlush : before_ & ~kFlush); }
  ~SubnormalMode() { set_control(before_); }
  SubnormalMode(const SubnormalMode&) = delete;
  SubnormalMode& operator=(const SubnormalMode&) = delete;

 private:
#if defined(__x86_64__)
  // The MXCSR bits FTZ (flush to zero) and DAZ (denormals are zero).
  static constexpr unsigned kFlush = 0x8040;
  static unsigned control() { return _mm_getcsr(); }
  static void set_control(unsigned bits) { _mm_setcsr(bits); }
#elif defined(__aarch64__)
  // The FPCR bit FZ, which covers both operands and results. Unlike x86, Arm also flushes a result
  // that would round up to the smallest normal number.
  static constexpr unsigned kFlush = 1U << 24U;
  static unsigned control() {
    std::uint64_t bits = 0;
    asm volatile("mrs %0, fpcr" : "=r"(bits));
    return static_cast<unsigned>(bits);  // The upper half is reserved.
  }
  static void set_control(std::uint64_t bits) {
    asm volatile("msr fpcr, %0" : : "r"(bits) : "memory");
  }
#else
#error "gradmill supports only x86-64 and arm64: its results depend on flushing subnormal numbers"
#endif

  unsigned before_ = control();
};

using FlushSubnormals = SubnormalMode<true>;
using KeepSubnormals = SubnormalMode<false>;

}  // namespace gradmill::ml
