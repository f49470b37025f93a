// Run-time CPU dispatch for hot loops outside the tuned kernels.
#pragma once

/// Compiles a function once for baseline x86-64 and once for each listed instruction set extension;
/// the dynamic loader selects a version. All versions give bit-identical results, because the
/// compiler may neither reorder nor contract floating-point operations. Clang and
/// ThreadSanitizer do not support this use of the attribute.
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_THREAD__)
#define GRADMILL_CPU_DISPATCH(...) [[gnu::target_clones("default", __VA_ARGS__)]]
#else
#define GRADMILL_CPU_DISPATCH(...)
#endif
