// The options that locate a cluster's store, and the buckets that its jobs may use.
#pragma once

#include <array>

#include "base/program/arguments.h"

namespace gradmill::program {

inline constexpr std::array<const char*, 3> kStoreOptions = {
    "--state-dir", "--database", "--blobs"};

/// Adds the options that kStoreOptions lists.
inline void add_store_options(CommandLine& line) {
  line.option("--state-dir",
              "DIR",
              std::nullopt,
              "directory for the SQLite database and blobs (default: ~/.local/state/gradmill)")
      .option("--database",
              "URL",
              std::nullopt,
              "use PostgreSQL instead of SQLite: postgresql://[USER@]HOST[:PORT]/NAME")
      .option("--blobs",
              "DIR",
              std::nullopt,
              "directory or s3://BUCKET[/PREFIX] for data and models; required with --database");
}

inline void add_bucket_rule_options(CommandLine& line) {
  line.option("--allow-read",
              "LIST",
              std::nullopt,
              "s3://BUCKET[/PREFIX] URLs below which jobs may read data")
      .option("--allow-write",
              "LIST",
              std::nullopt,
              "s3://BUCKET[/PREFIX] URLs below which jobs may write predictions");
}

}  // namespace gradmill::program
