// The options that all commands of the client have.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"
#include "program/arguments.h"

namespace gradmill::client {

// The arguments that name a node, a job and a model.
inline constexpr const char* kNode = "<node>";
inline constexpr const char* kJob = "<id>";
inline constexpr const char* kModel = "<model>";
inline constexpr const char* kModelOrFileHelp =
    "a model file, also without its ending; NAME (its champion), NAME@VERSION or NAME@ALIAS";

/// Adds --coordinator, with GRADMILL_COORDINATOR for a default.
void add_coordinator_option(program::CommandLine& line);
/// Adds --format, and reads it.
void add_format_option(program::CommandLine& line);
[[nodiscard]] Format format_in(const program::Arguments& arguments);
/// Adds the others.
void add_common_options(program::CommandLine& line);

/// The value of --coordinator. The functions that read throw Error(kInvalidInput).
[[nodiscard]] Address coordinator_of(const program::Arguments& arguments);
/// Reads all but the coordinator.
void read_common_options(const program::Arguments& arguments, CommonRequest& request);

/// Adds all of them to a line, parses the words and reads them; nothing if help was asked for.
[[nodiscard]] std::optional<program::Arguments> parse_common(program::CommandLine& line,
                                                             const std::vector<std::string>& words,
                                                             CommonRequest& request);

/// Whether neither --coordinator nor the environment names one.
[[nodiscard]] bool is_local(const program::Arguments& arguments);

/// As parse_common(), for what can be done without a coordinator.
[[nodiscard]] std::optional<program::Arguments> parse_local_or_common(
    program::CommandLine& line, const std::vector<std::string>& words, CommonRequest& request);

/// Adds <id>: a job, or `latest`.
void add_job_argument(program::CommandLine& line);
/// Adds <model>: a version of one, by any of its names.
void add_version_argument(program::CommandLine& line);
/// The value of <model>, as it was given. Throws Error(kInvalidInput) if that names no version.
[[nodiscard]] const std::string& version_in(const program::Arguments& arguments);

/// Adds the options that jobs of any kind have: --id and --priority.
void add_job_options(program::CommandLine& line);
/// Of --weight N, a job's share.
inline constexpr const char* kJobWeightHelp = "1 to 1000: shares of the nodes' time go by it";
/// A random id unless the user chose one.
[[nodiscard]] std::string job_id_of(const program::Arguments& arguments);
[[nodiscard]] std::int32_t priority_of(const program::Arguments& arguments);
[[nodiscard]] std::uint32_t job_weight_of(const program::Arguments& arguments);

/// Throws Error(kInvalidInput): these two options contradict each other.
[[noreturn]] void contradict(const std::string& one, const std::string& other);

}  // namespace gradmill::client
