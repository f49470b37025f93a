// Parsed client commands. Each command has a request type that holds its validated arguments.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"
#include "gradmill/evaluation_options.h"
#include "gradmill/explanation.h"
#include "ml/training_config.h"
#include "pipeline/options/training_options.h"
#include "protocol/fault_settings.h"
#include "protocol/file_name.h"
#include "protocol/job_priority.h"
#include "protocol/job_status.h"
#include "protocol/node_filter.h"
#include "protocol/retention.h"
#include "protocol/run_info.h"
#include "table/profile/schema.h"
#include "table/read_options.h"

namespace gradmill::client {

class CoordinatorClient;
struct Console;

enum class Format { kText, kJson };

/// What has decided where a command runs.
enum class ClusterChoice {
  kExplicit,  ///< The command line or GRADMILL_COORDINATOR.
  kLogin,     ///< `gradmill login`.
  kUp,        ///< A running `gradmill up`.
  kNone,      ///< No cluster was found.
};

/// The connection and output options shared by all commands.
struct CommonRequest {
  std::vector<Address> coordinators;          ///< The leader and any standbys, in any order.
  bool is_local = false;                      ///< True if the command runs without a coordinator.
  std::optional<TlsFiles> tls;                ///< The TLS credentials; unset disables TLS.
  std::vector<std::string> tls_coordinators;  ///< Certificate names accepted as coordinators.
  /// Whether the command handles SIGHUP, and --tls-cert without --tls-ca is only for its own port.
  bool is_server = false;
  ClusterChoice choice = ClusterChoice::kExplicit;
  Format format = Format::kText;
  /// How long to retry after losing an established connection to the coordinator; 0 disables
  /// retries.
  std::chrono::milliseconds reconnect_timeout{60'000};
};

/// The parsed arguments of a command that trains a model. Three commands share them:
///   - `gradmill train`
///   - `gradmill job submit train`
///   - `client <coordinator_ip> <coordinator_port> <dir> ...`
struct TrainRequest : CommonRequest, pipeline::TrainingOptions {
  std::vector<std::string> tables;  ///< One or more files or directories; "-" is stdin.
  std::string validation;  ///< The path of the validation set; chosen automatically if empty.
  std::string job;         ///< The job ID, which is random by default.
  std::string timing;      ///< The path of the timing CSV file; empty writes no file.
  std::string output;      ///< The path of the model file; empty writes no file.
  /// If true, the model's output path may have any extension but may overwrite only a gradmill
  /// model file.
  bool output_is_guarded = false;
  /// True if the model's output path was chosen automatically rather than with --output.
  bool output_is_default = false;
  std::string model;  ///< The name in the model registry; empty uses the table's name.
  RunInfo run;
  JobPriority priority;  ///< The scheduling priority and fair-share weight.
  NodeFilter nodes;      ///< The nodes that may run the job.
  bool wait = true;      ///< Whether to wait until the job finishes.
  int threads = 0;       ///< The number of threads for local training; 0 uses all cores.
  /// The positional client prints a line per round and node instead of a summary.
  bool is_positional = false;
  std::vector<FileRef> stored_inputs;  ///< The versions that the `store:` inputs resolved to.
};

/// The options for images and texts. An empty string or 0 means that the option was not given.
struct ItemOptions {
  std::string text{};  ///< A single input, which replaces the files.
  std::string text_column{};
  std::string label{};    ///< The column with the true classes.
  std::size_t limit = 0;  ///< The maximum number of inputs.
  std::size_t top = 0;    ///< The number of classes to list per input.

  friend bool operator==(const ItemOptions&, const ItemOptions&) = default;
};

/// The options for predicting table rows.
struct RowOptions {
  table::ReadOptions reading{};      ///< Overrides the format that is stored with the model.
  std::vector<std::string> keep{};   ///< The columns to pass through, besides identifiers.
  std::optional<double> interval{};  ///< The coverage of the prediction intervals, if any.
  std::string threshold{};           ///< For pipeline::Threshold::parse().
};

/// The arguments of `gradmill job submit predict`, which runs batch prediction on the cluster.
struct PredictFileRequest : CommonRequest {
  std::string model;  ///< The registered model: NAME, NAME@VERSION or NAME@ALIAS.
  std::string file;
  bool labelled = false;                    ///< True if the input includes the label column.
  std::optional<std::uint32_t> batch_rows;  ///< Rows per task; chosen automatically if unset.
  std::string job;                          ///< The job ID, which is random by default.
  std::string output;                       ///< The predictions file; empty writes no file.
  RunInfo run;
  JobPriority priority;  ///< The scheduling priority and fair-share weight.
  NodeFilter nodes;      ///< The nodes that may run the job.
  bool wait = true;      ///< Whether to wait until the job finishes.
  ItemOptions items;
  RowOptions rows;
};

/// The keyword for the most recent job. Every command that takes an existing job's ID accepts it.
inline constexpr std::string_view kLatestJob = "latest";

/// The arguments of `gradmill job follow`, which shows a job's progress until it finishes.
struct FollowJobRequest : CommonRequest {
  std::string job;
};

/// The arguments of `gradmill job scheduling`, which shows or sets how jobs share the nodes.
struct SchedulingRequest : CommonRequest {
  /// The scheduling mode to set; if unset, the current mode is shown.
  std::optional<SchedulingMode> mode;
};

struct JobLogsRequest : CommonRequest {
  std::string job;
  bool follow = false;  ///< Whether to stream new events until the job finishes.
};

struct ControlJobRequest : CommonRequest {
  std::string job;
  JobCommand command = JobCommand::kCancel;
};

/// The arguments of `gradmill job output`, which downloads a job's model or predictions.
struct JobOutputRequest : CommonRequest {
  std::string job;
  std::string output;   ///< The output path. If empty, predictions are written to stdout.
  std::size_t top = 0;  ///< See ItemOptions.
  std::optional<double> interval;  ///< See RowOptions.
  std::string threshold;           ///< See RowOptions.
};

/// The arguments of `gradmill job set`, which changes the batch size of a running prediction job.
struct SetJobRequest : CommonRequest {
  std::string job;
  std::optional<std::uint32_t> batch_rows;
  std::optional<std::string> name;
  std::optional<std::vector<std::string>> tags;
  std::optional<std::string> note;
};

struct DeleteJobRequest : CommonRequest {
  std::string job;
};

struct CollectGarbageRequest : CommonRequest {
  bool dry_run = false;
  std::optional<Retention> rule;   ///< If set, overrides the coordinator's retention policy.
  std::int32_t keep_versions = 0;  ///< Of each model and file; 0 keeps all.
  std::optional<std::chrono::milliseconds> discard_unfetched;  ///< The age of results to delete.
};

/// The arguments of `gradmill model export`. `model` is a file, NAME, NAME@VERSION or NAME@ALIAS.
struct ExportModelRequest : CommonRequest {
  std::string model;
  std::string output;
};

struct ImportModelRequest : CommonRequest {
  std::string file;    ///< A model file, or the source of a pretrained model.
  std::string model;   ///< The name to register; empty if only `output` is written.
  std::string output;  ///< The model file to write, if any.
  std::string labels;  ///< A file with the class names of a pretrained model, if any.
  /// The hidden-layer activation to assume if the imported model file does not specify one.
  std::optional<ml::Activation> activation;
};

struct PromoteModelRequest : CommonRequest {
  std::string model;
  std::string alias;
  bool force = false;
  std::string validation;  ///< The data to compare on. If empty, the recorded scores are compared.
};

struct RollBackModelRequest : CommonRequest {
  std::string model;  ///< The model name, without a version or alias.
  std::string alias;
};

struct DeleteModelRequest : CommonRequest {
  std::string model;          ///< The model name, without a version or alias.
  std::uint32_t version = 0;  ///< The model version to delete; 0 deletes all versions.
};

struct JoinNodeRequest : CommonRequest {
  std::string node;  ///< A name or HOST:PORT.
};

struct LeaveNodeRequest : CommonRequest {
  std::string node;  ///< A name or HOST:PORT.
};

struct SetFaultsRequest : CommonRequest {
  FaultTarget target;
  std::string node_name;  ///< If not empty, selects the node instead of `target.node`.
  FaultSettings faults;
};

struct ClearFaultsRequest : CommonRequest {
  FaultTarget target;
  std::string node_name;  ///< If not empty, selects the node instead of `target.node`.
};

/// The arguments of `gradmill predict`. The input is a single row, a list of files, or stdin.
struct PredictRequest : CommonRequest {
  std::string model;  ///< A reference to a registered model, or the path of a model file.
  std::optional<std::string> row;
  /// The paths of the files to predict; ignored if a single row is given on the command line.
  std::vector<std::string> tables = {"-"};
  bool labelled = false;  ///< Whether to score predictions against the labels.
  std::string output;     ///< The CSV or Parquet file. "-" prints CSV, and "" text or JSON.
  NodeFilter nodes;       ///< The nodes that may predict.
  ItemOptions items;
  RowOptions rows;
};

/// The arguments of `gradmill embed`, which writes the embeddings of images or texts.
struct EmbedRequest : CommonRequest {
  std::string model;  ///< A reference to a registered model, or the path of a model file.
  std::vector<std::string> paths;  ///< One or more files or directories.
  std::string output;              ///< An .npy file.
  ItemOptions items;
  std::string job;  ///< The ID of the job that runs a registered model.
  RunInfo run;
  JobPriority priority;
  NodeFilter nodes;
  std::vector<FileRef> stored_inputs;  ///< The versions that the `store:` inputs resolved to.
};

/// The arguments of `gradmill evaluate`, which measures and compares models on labelled data.
struct EvaluateRequest : CommonRequest {
  std::vector<std::string> models;  ///< References to registered models, or paths of model files.
  std::string data;                 ///< A file or a directory; "-" is stdin.
  std::string output;               ///< The HTML report, if any.
  std::string metric;               ///< What the text output shows for each group.
  ItemOptions items;
  table::ReadOptions reading;
  EvaluationOptions evaluation;
  std::optional<int> threads;
};

/// The arguments of `gradmill explain`, which attributes a metric or a prediction to the columns.
struct ExplainRequest : CommonRequest {
  std::string model;  ///< A reference to a registered model, or the path of a model file.
  std::vector<std::string> tables;  ///< One or more files or directories; "-" is stdin.
  table::ReadOptions reading;
  std::optional<std::size_t> row;  ///< Zero-based. If set, selects Shapley values.
  std::string column;              ///< If not empty, selects the partial dependence on it.
  std::string label;               ///< The class to explain; empty selects the default.
  ImportanceOptions importance;
  ShapleyOptions shapley;
  DependenceOptions dependence;
  std::optional<int> threads;
};

/// The arguments of `gradmill describe`, which summarises a table or image folders locally.
struct DescribeRequest : CommonRequest, pipeline::TrainingOptions {
  std::vector<std::string> tables;  ///< One or more files or directories; "-" is stdin.
};

/// The arguments of `gradmill up`, which runs a coordinator and compute nodes on this machine.
struct UpRequest : CommonRequest {
  std::string host;  ///< The name under which other machines reach the cluster; empty for none.
  std::optional<std::uint16_t> port;  ///< The RPC port; if unset, 9000 or any free port.
  std::optional<std::uint16_t> http_port;
  int nodes = 0;                ///< The number of nodes; 0 derives it from the core count.
  std::string state_directory;  ///< The state directory; empty selects the per-user default.
  std::vector<std::string> bucket_options;  ///< For the coordinator.
  bool opens_browser = true;
};

/// A function that calls the coordinator and prints the response in the given format.
using Query = std::function<void(CoordinatorClient& link, const Console& console, Format format)>;

/// A parsed command, such as `gradmill job list`, represented as a callback that calls the
/// coordinator and prints the response.
struct QueryRequest : CommonRequest {
  Query execute;
};

using Request = std::variant<QueryRequest,
                             TrainRequest,
                             PredictFileRequest,
                             FollowJobRequest,
                             SchedulingRequest,
                             JobLogsRequest,
                             ControlJobRequest,
                             JobOutputRequest,
                             SetJobRequest,
                             DeleteJobRequest,
                             CollectGarbageRequest,
                             ExportModelRequest,
                             ImportModelRequest,
                             PromoteModelRequest,
                             RollBackModelRequest,
                             DeleteModelRequest,
                             JoinNodeRequest,
                             LeaveNodeRequest,
                             SetFaultsRequest,
                             ClearFaultsRequest,
                             PredictRequest,
                             EmbedRequest,
                             EvaluateRequest,
                             ExplainRequest,
                             DescribeRequest,
                             UpRequest>;

}  // namespace gradmill::client
