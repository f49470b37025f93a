// Low wake-up latency for threads that share processors with training.
#pragma once

namespace gradmill {

/// Requests short time slices, which lets the calling thread preempt CPU-bound threads as soon as
/// it wakes. Has no effect before Linux 6.12.
void prefer_short_slices() noexcept;

}  // namespace gradmill
