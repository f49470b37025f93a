// Options shared by the client's commands. Functions that read an option throw Error(kInvalidInput)
// if its value is invalid.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/program/arguments.h"
#include "client/request/request.h"
#include "protocol/run_info.h"

namespace gradmill::client {

// Names of the positional arguments for a node, a job and a model.
inline constexpr const char* kNode = "<node>";
inline constexpr const char* kJob = "<id>";
inline constexpr const char* kModel = "<model>";
inline constexpr const char* kModelOrFileHelp =
    "model file (extension optional), or registered NAME, NAME@VERSION or NAME@ALIAS";

inline constexpr const char* kCoordinatorVariable = "GRADMILL_COORDINATOR";

/// Returns the default of --coordinator: GRADMILL_COORDINATOR if it is set, or else the login, or
/// else this account's running `gradmill up`. An empty result selects local work.
[[nodiscard]] std::string default_coordinator();
/// Adds --coordinator, which defaults to default_coordinator().
void add_coordinator_option(program::CommandLine& line);
/// Adds --local, which overrides default_coordinator().
void add_local_option(program::CommandLine& line);
/// Adds the --format option, which selects text or JSON output.
void add_format_option(program::CommandLine& line);
[[nodiscard]] Format read_format(const program::Arguments& arguments);
/// Adds --format, --reconnect-timeout and the TLS options.
void add_common_options(program::CommandLine& line);

/// Stores in `request` where the command runs: `coordinators`, `is_local` and `choice`.
void read_cluster(const program::Arguments& arguments, CommonRequest& request);
/// Like read_cluster(), but throws if there is no cluster.
void require_cluster(const program::Arguments& arguments, CommonRequest& request);
/// Returns "on this machine", or a phrase such as "on the cluster at HOST:PORT (gradmill up)".
[[nodiscard]] std::string place_of_work(const CommonRequest& request);
/// Stores the values of --format, --reconnect-timeout and the TLS options in `request`.
void read_common_options(const program::Arguments& arguments, CommonRequest& request);

/// Parses a command that requires a coordinator: adds --coordinator and the common options to
/// `line`, parses `words`, and stores those options in `request`. Returns all parsed arguments, or
/// std::nullopt after printing help or the version.
[[nodiscard]] std::optional<program::Arguments> parse_common(program::CommandLine& line,
                                                             const std::vector<std::string>& words,
                                                             CommonRequest& request);

/// Returns true with --local, or if --coordinator is absent and has no default.
[[nodiscard]] bool is_local(const program::Arguments& arguments);

/// Parses a command that can run locally or on a cluster, and stores the connection and output
/// options in `request`. Sets `request.is_local` with --local, or if there is no cluster.
[[nodiscard]] std::optional<program::Arguments> parse_local_or_common(
    program::CommandLine& line, const std::vector<std::string>& words, CommonRequest& request);

/// Adds the positional argument <id>, which is a job ID or `latest`.
void add_job_argument(program::CommandLine& line);
/// Adds the positional argument <model>, which is NAME, NAME@VERSION or NAME@ALIAS.
void add_version_argument(program::CommandLine& line);
/// Returns the <model> argument after checking that it is a well-formed model reference.
[[nodiscard]] const std::string& read_model_reference(const program::Arguments& arguments);

/// Returns the <node> argument after checking that it is a well-formed name or HOST:PORT.
[[nodiscard]] std::string read_node(const program::Arguments& arguments);

/// Adds --node, which restricts a job or a prediction to some of the cluster's nodes.
void add_node_option(program::CommandLine& line);
/// Returns the entries of --node, or an empty filter if the option is absent.
[[nodiscard]] NodeFilter read_node_filter(const program::Arguments& arguments);

/// Adds --name, --tags and --note.
void add_run_options(program::CommandLine& line);
/// Throws like check_run_info().
[[nodiscard]] RunInfo read_run_options(const program::Arguments& arguments);

/// Adds those, and --id, --priority, --share and --node. They apply to all kinds of job.
void add_job_options(program::CommandLine& line);
/// Returns the value of --id, or a new random job ID if the option is absent.
[[nodiscard]] std::string read_job_id(const program::Arguments& arguments);
[[nodiscard]] std::int32_t read_priority(const program::Arguments& arguments);
[[nodiscard]] std::uint32_t read_job_weight(const program::Arguments& arguments);

/// Throws Error(kInvalidInput) stating that two options cannot be used together.
[[noreturn]] void throw_conflict(const std::string& option, const std::string& other);

}  // namespace gradmill::client
