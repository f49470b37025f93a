// What the user asks of the client.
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
#include "engine/wishes.h"
#include "ml/training_rule.h"
#include "protocol/fault_settings.h"
#include "protocol/job_priority.h"
#include "protocol/job_status.h"
#include "protocol/retention.h"
#include "table/schema.h"

namespace gradmill::client {

class CoordinatorClient;
struct Console;

enum class Format { kText, kJson };

/// What every request says.
struct CommonRequest {
  Address coordinator;
  bool is_local = false;                  ///< No coordinator is named: all is done in this process.
  std::optional<TlsFiles> tls;            ///< Absent: the coordinator is called without TLS.
  std::vector<std::string> coordinators;  ///< Names that their certificates may have.
  Format format = Format::kText;
  /// How long to go on trying when a coordinator that was reached once does not answer; 0: not.
  std::chrono::milliseconds reconnect_timeout{60'000};
};

/// Train on tables, follow the job to its end, show the result.
struct TrainRequest : CommonRequest, engine::TrainingWishes {
  std::vector<std::string> tables;  ///< Files, folders, or "-" for standard input; at least one.
  std::string validation;  ///< A file or folder; empty: that of the folder, or rows are held out.
  std::string job;         ///< The id; random unless the user chose one.
  std::string timing;      ///< Where the timing goes; empty: nowhere.
  std::string output;      ///< Where the model goes; empty: nowhere.
  /// The output may have any ending, and replaces nothing but a model of ours.
  bool output_is_guarded = false;
  bool output_is_default = false;  ///< Nobody has named it, so another training may take it too.
  std::string model;     ///< What the result is registered as; empty: as the table is called.
  JobPriority priority;  ///< Beside other jobs.
  bool wait = true;      ///< Follow the job to its end.
  int threads = 0;       ///< In this process; 0: as many as processors.
  std::chrono::milliseconds time{0};  ///< For a search on all processors or nodes; 0: not given.
};

/// Predict the rows of a file by a model, follow the job to its end.
struct PredictFileRequest : CommonRequest {
  std::string model;  ///< NAME, NAME@VERSION or NAME@ALIAS.
  std::string file;
  bool labelled = false;                    ///< The last column is a label.
  std::optional<std::uint32_t> batch_rows;  ///< Absent: as many as suit.
  std::string job;                          ///< The id; random unless the user chose one.
  std::string output;                       ///< Where the predictions go; empty: nowhere.
  JobPriority priority;                     ///< Beside other jobs.
  bool wait = true;                         ///< Follow the job to its end.
};

/// What stands for the newest job wherever the id of one does.
inline constexpr std::string_view kLatestJob = "latest";

/// In all requests below, a job is named by its id, or `latest`.
struct FollowJobRequest : CommonRequest {
  std::string job;
};

/// How jobs share the nodes.
struct SchedulingRequest : CommonRequest {
  std::optional<SchedulingMode> mode;  ///< Absent: it is only shown.
};

struct JobLogsRequest : CommonRequest {
  std::string job;
  bool follow = false;  ///< Go on until the job has ended.
};

struct ControlJobRequest : CommonRequest {
  std::string job;
  JobCommand command = JobCommand::kCancel;
};

/// Write the model of a job that has ended, or the predictions of one.
struct JobOutputRequest : CommonRequest {
  std::string job;
  std::string output;  ///< Empty: stdout, which is for predictions.
};

/// Change a prediction job while it runs.
struct SetJobRequest : CommonRequest {
  std::string job;
  std::uint32_t batch_rows = 0;
};

struct DeleteJobRequest : CommonRequest {
  std::string job;
};

struct CollectGarbageRequest : CommonRequest {
  bool dry_run = false;
  std::optional<Retention> rule;  ///< Absent: the coordinator's own.
};

/// In the requests below, a model is named NAME, NAME@VERSION or NAME@ALIAS.
struct ExportModelRequest : CommonRequest {
  std::string model;
  std::string output;
};

struct ImportModelRequest : CommonRequest {
  std::string file;
  std::string model;                         ///< A name.
  std::optional<ml::Activation> activation;  ///< Of a file that does not say it.
};

struct PromoteModelRequest : CommonRequest {
  std::string model;
  std::string alias;
  bool force = false;
  std::string validation;  ///< A table to measure both versions on; empty: that of the job.
};

struct RollBackModelRequest : CommonRequest {
  std::string model;  ///< A name.
  std::string alias;
};

struct DeleteModelRequest : CommonRequest {
  std::string model;          ///< A name.
  std::uint32_t version = 0;  ///< 0: all of them.
};

struct JoinNodeRequest : CommonRequest {
  Address node;
};

struct LeaveNodeRequest : CommonRequest {
  Address node;
};

struct SetFaultsRequest : CommonRequest {
  FaultTarget target;
  FaultSettings faults;
};

struct ClearFaultsRequest : CommonRequest {
  FaultTarget target;
};

/// A class is the answer from this probability on.
struct Threshold {
  std::string label;  ///< Empty: the second of two.
  double least = 0;
};

/// Say the classes or amounts of rows: of one, of files, or of stdin.
struct PredictRequest : CommonRequest {
  std::string model;  ///< A registered one, or a file.
  std::optional<std::string> row;
  std::vector<std::string> tables = {"-"};  ///< As in TrainRequest, unless there is a row.
  bool labelled = false;                    ///< Also say how good the answers are.
  std::optional<Threshold> threshold;
  std::string output;  ///< Where a table of the answers goes; empty: to stdout, as lines.
};

/// Say what a table holds, without a coordinator.
struct DescribeRequest : CommonRequest {
  std::vector<std::string> tables;  ///< As in TrainRequest.
  table::SchemaWishes wishes;
};

/// Run a cluster on this machine.
struct UpRequest : CommonRequest {
  std::optional<std::uint16_t> port;  ///< Absent: the usual one, if it is free.
  std::optional<std::uint16_t> http_port;
  int nodes = 0;             ///< 0: by the processors.
  std::string state_folder;  ///< Empty: the user's own.
  bool opens_browser = true;
};

/// Asks the coordinator for something, and shows the answer.
using Ask = std::function<void(CoordinatorClient& link, const Console& console, Format format)>;

/// One of the questions in commands/questions.h.
struct AskRequest : CommonRequest {
  Ask ask;
};

using Request = std::variant<AskRequest,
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
                             DescribeRequest,
                             UpRequest>;

}  // namespace gradmill::client
