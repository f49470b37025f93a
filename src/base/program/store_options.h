// The options that locate a cluster's store, shared by `coordinator`, `backup` and `restore`.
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

}  // namespace gradmill::program
