#include "base/program/cache_options.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "base/error.h"
#include "base/number.h"

namespace gradmill::program {

void add_cache_options(CommandLine& line) {
  line.option("--cache-dir",
              "DIR",
              std::nullopt,
              "directory for the disk cache (default: TMPDIR, or /var/tmp)")
      .option("--cache-size", "SIZE", "8GiB", "disk space for cached shards and weights");
}

CacheOptions read_cache_options(const Arguments& arguments) {
  CacheOptions options;
  options.disk_bytes = read_size_option(arguments, "--cache-size");
  options.memory_bytes = std::min(options.memory_bytes, options.disk_bytes);
  if (arguments.given("--cache-dir")) {
    options.directory = arguments.text("--cache-dir");
    try {
      const BlobBuffer probe(options.directory);
    } catch (const CacheError&) {
      throw invalid_input("--cache-dir: " + in_quotes(options.directory) +
                          " is not a writable directory; create it or choose another");
    }
  }
  return options;
}

std::uint64_t read_size_option(const Arguments& arguments, const std::string& name) {
  const std::map<std::string_view, std::uint64_t> units = {{"", 1},
                                                           {"kB", 1'000},
                                                           {"MB", 1'000'000},
                                                           {"GB", 1'000'000'000},
                                                           {"TB", 1'000'000'000'000},
                                                           {"KiB", 1ULL << 10U},
                                                           {"MiB", 1ULL << 20U},
                                                           {"GiB", 1ULL << 30U},
                                                           {"TiB", 1ULL << 40U}};
  const std::string_view text = arguments.text(name);
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  const auto count = parse_integer<std::uint64_t>(digits);
  const auto unit = units.find(text.substr(digits.size()));
  if (!count || unit == units.end() || *count > std::uint64_t{INT64_MAX} / unit->second) {
    throw invalid_input(
        name + ": " + in_quotes(arguments.text(name)) +
        " is not a size; expected a number of bytes, or a value such as 500MB or 8GiB");
  }
  return *count * unit->second;
}

}  // namespace gradmill::program
