// Training and prediction on a cluster. Link the CMake target gradmill::client.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "gradmill/evaluation.h"
#include "gradmill/train.h"

namespace gradmill {

/// Returns the HOST:PORT addresses that `gradmill login` remembered; empty if there is no login.
[[nodiscard]] std::vector<std::string> login_coordinators();

/// Returns the HOST:PORT of this account's oldest running `gradmill up`; empty if there is none.
[[nodiscard]] std::string own_coordinator();

/// How to reach a cluster, and how to schedule the work that is sent to it.
struct ClientOptions {
  /// HOST:PORT of the coordinator and of any standbys. If empty, login_coordinators() is used,
  /// or else own_coordinator() with `own_cluster_only`.
  std::vector<std::string> coordinators{};
  /// Paths of PEM files: the client's certificate, its key and the CA. TLS needs all three.
  /// If they are empty and you are logged in to this cluster, the login's certificate is used.
  std::string tls_cert{};
  std::string tls_key{};
  std::string tls_ca{};
  std::vector<std::string> tls_coordinators = {"coordinator"};  ///< Accepted certificate names.
  std::chrono::milliseconds reconnect_timeout{
      60'000};                       ///< The longest outage that a call survives.
  std::int32_t priority = 0;         ///< From -100 to 100; higher is scheduled first.
  std::vector<std::string> nodes{};  ///< The names or addresses of the nodes to use; empty for all.
  // These describe the jobs that the client submits; see Client::annotate_job().
  std::string run_name{};  ///< If empty, the coordinator chooses a name.
  std::vector<std::string> tags{};
  std::string note{};
  /// Without TLS, treats every server but this account's running `gradmill up` as unreachable, so
  /// that a process that later takes its port receives no data.
  bool own_cluster_only = false;
  /// Receives the reason, on the calling thread, whenever a call's job starts to wait for nodes. If
  /// empty, the reason is written to standard error.
  std::function<void(const std::string& message)> on_wait{};
};

/// The options of a batch prediction job; see `gradmill job submit predict --help`.
struct PredictionJobOptions {
  std::string id{};  ///< Random if empty. Submitting the same job with the same ID has no effect.
  std::vector<std::string> keep{};  ///< The input columns to copy, besides identifiers.
  bool labelled = false;            ///< Whether to measure the accuracy against the input's labels.
  std::string threshold{};          ///< P for the positive class, or LABEL=P.
  std::optional<double> interval{};  ///< The coverage of prediction intervals.
  std::uint32_t top = 0;             ///< The number of most probable classes to list.
};

/// A job that the coordinator has stored durably.
struct AcceptedJob {
  std::string id;
  std::vector<Diagnostic> warnings;  ///< About the input.
};

/// The predictions of a registered model.
struct ServedPredictions {
  std::vector<std::string> labels;  ///< By class index; empty for regression.
  /// Has no probabilities if the model is a single network without a table encoder.
  PredictionResult result;
  std::vector<std::array<std::string, 2>> target_labels{};  ///< See Model::target_labels().
  std::size_t positive_class = 1;  ///< Its index, if there are two `labels`.
};

/// A handle to a cluster. Each call opens its own connection, so a client is immutable, thread-safe
/// and usable after fork(). The first call makes the process ignore SIGPIPE.
///
/// A call throws Error(kUnreachable) within 5 s if no coordinator responds. Afterwards it retries
/// through lost connections and failovers, and applies each change once. Errors of the coordinator
/// keep their code. Descriptions are JSON text, in the types of thrift/coordinator.thrift and
/// thrift/files.thrift. A model *reference* is NAME, NAME@VERSION or NAME@ALIAS.
class Client {
 public:
  /// Does not connect yet. Throws Error(kInvalidInput) for invalid options.
  explicit Client(ClientOptions options = {});

  /// Returns a client whose calls throw Error(kCancelled) once `stop` is requested.
  [[nodiscard]] Client with_stop(std::stop_token stop) const;

  /// Returns the same model as gradmill::train(), without registering it. Uploads only data that
  /// the cluster lacks. A stop request cancels the job. Throws Error(kFailed) if the job fails.
  [[nodiscard]] TrainResult train(Dataset data, const TrainOptions& options = {}) const;
  /// Like train(), for gradmill::train_on_files(). The nodes read `s3://` URLs and `store:` paths
  /// in place.
  [[nodiscard]] TrainResult train_on_files(const std::string& path,
                                           const std::string& validation = "",
                                           const TrainOptions& options = {}) const;
  /// Like train(), for gradmill::train_images(). In both, the nodes compute any embeddings, and the
  /// backbone is registered as a model if the cluster lacks it.
  [[nodiscard]] TrainResult train_images(std::span<const InputItem> images,
                                         const TrainOptions& options = {}) const;
  /// Encodes the rows in this process and predicts them on the nodes; see Model::predict().
  [[nodiscard]] ServedPredictions predict(const std::string& reference, Dataset data) const;
  /// Predicts images or texts on the nodes; see Model::predict_items().
  [[nodiscard]] ServedPredictions predict_items(const std::string& reference,
                                                std::span<const InputItem> items) const;
  /// Submits a job that predicts `data` and writes a new version of `output`, and returns at once.
  ///
  /// `data` is the local or `store:` path of a table, a text file or a directory. `output` is
  /// store:NAME, where NAME ends in .csv, .parquet or .npy. The job needs no client; once it has
  /// succeeded, the `prediction.output` of its status names the version.
  [[nodiscard]] AcceptedJob submit_prediction(const std::string& reference,
                                              const std::string& data,
                                              const std::string& output,
                                              const PredictionJobOptions& options = {}) const;
  /// Runs a job that embeds images or texts; see Model::embed().
  [[nodiscard]] PredictionResult embed(const std::string& reference,
                                       std::span<const InputItem> items) const;

  /// Returns an array of NodeStatus, in the order in which the nodes joined.
  [[nodiscard]] std::string nodes() const;

  /// Returns an array of JobSummary, newest first.
  [[nodiscard]] std::string jobs() const;
  /// Returns the current JobStatus.
  [[nodiscard]] std::string job(const std::string& id) const;
  /// Changes those of a job's name, tags and note that are set.
  void annotate_job(const std::string& id,
                    const std::optional<std::string>& name,
                    const std::optional<std::vector<std::string>>& tags = {},
                    const std::optional<std::string>& note = {}) const;
  /// Waits until a job has ended, successfully or not, and returns its JobStatus.
  [[nodiscard]] std::string wait_for_job(const std::string& id) const;
  /// These three commands return once they have taken effect.
  void cancel_job(const std::string& id) const;
  void pause_job(const std::string& id) const;
  /// Continues a paused or failed job from its finished work.
  void resume_job(const std::string& id) const;
  /// Deletes a job that has ended.
  void delete_job(const std::string& id) const;

  /// Returns an array of ModelSummary: the versions of `name`, or else each model's champion.
  [[nodiscard]] std::string models(const std::string& name = "") const;
  /// Returns the ModelDetails of a version.
  [[nodiscard]] std::string model(const std::string& reference) const;
  /// Returns the ModelStatisticsResponse of a version: its latency and its monitored inputs.
  [[nodiscard]] std::string model_statistics(const std::string& reference) const;
  /// Returns what a version predicts from, without downloading it.
  [[nodiscard]] ModelInput model_input(const std::string& reference) const;
  /// Downloads a version for use in this process.
  [[nodiscard]] Model load_model(const std::string& reference) const;
  /// Uploads a model and returns NAME@VERSION. An identical model keeps its existing version.
  [[nodiscard]] std::string register_model(const std::string& name, const Model& trained) const;
  /// Points an alias at a version, and returns the PromotionResult of thrift/web.thrift. Unless
  /// `force` is set, throws Error(kInvalidInput) if the version is no better than a constant, has
  /// another target than the alias's current version, or is worse on the same rows. `validation` is
  /// a labelled table or image folder, "store:NAME" or "store:PREFIX/"; without it, the scores from
  /// training are compared.
  [[nodiscard]] std::string promote_model(const std::string& reference,
                                          const std::string& alias = "champion",
                                          const std::string& validation = "",
                                          bool force = false) const;
  /// Like promote_model(), with validation data in memory. `inputs` has an entry for the version
  /// and for the alias's current version, each named NAME@VERSION.
  [[nodiscard]] std::string promote_model_on(const std::string& reference,
                                             const std::string& alias,
                                             std::vector<EvaluationInput> inputs) const;
  /// Moves an alias back to its previous version, whatever its score, and returns the AliasMove.
  /// Throws Error(kInvalidInput) if there is no previous version.
  [[nodiscard]] std::string rollback_model(const std::string& name,
                                           const std::string& alias = "champion") const;
  /// Points an alias, such as "champion", at a version, without comparing metrics. Throws
  /// Error(kInvalidInput) if the alias's current version has another target.
  void set_model_alias(const std::string& reference, const std::string& alias) const;
  /// Deletes one version, or all versions if `version` is 0.
  void delete_model(const std::string& name, std::int64_t version) const;

  /// Returns an array of FileInfo: the newest version of each file whose name starts with `prefix`.
  [[nodiscard]] std::string files(const std::string& prefix = "") const;
  /// Returns an array of FileInfo: the versions of a file, newest first.
  [[nodiscard]] std::string file_versions(const std::string& name) const;
  /// Stores the local file `path` as a new version of `name`, and returns NAME@VERSION.
  [[nodiscard]] std::string upload_file(const std::string& path, const std::string& name) const;
  /// Copies the stored table or folder `reference` below `directory`, and returns the copy's path.
  [[nodiscard]] std::string download_data(const std::string& reference,
                                          const std::string& directory) const;
  /// Atomically replaces `path` with the stored file NAME or NAME@VERSION.
  void download_file(const std::string& reference, const std::string& path) const;
  /// Deletes all versions of the file NAME, or only NAME@VERSION.
  void delete_file(const std::string& name) const;

 private:
  ClientOptions options_;
  std::stop_token stop_;
};

}  // namespace gradmill
