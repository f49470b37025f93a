// The disk cache options, shared by the coordinator and the compute node.
#pragma once

#include <cstdint>
#include <string>

#include "base/blob_cache.h"
#include "base/program/arguments.h"

namespace gradmill::program {

/// Adds --cache-dir and --cache-size.
void add_cache_options(CommandLine& line);

/// Reads the cache options. Throws Error(kInvalidInput) if --cache-dir is not a writable directory.
[[nodiscard]] CacheOptions read_cache_options(const Arguments& arguments);

/// Reads a size in bytes: an integer with an optional unit, such as 500MB or 8GiB. Throws
/// Error(kInvalidInput).
[[nodiscard]] std::uint64_t read_size_option(const Arguments& arguments, const std::string& name);

}  // namespace gradmill::program
