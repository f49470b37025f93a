#include "compute_node/worker/task_work.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace gradmill::node {
namespace {

// A batch is predicted in parts, between which it can be stopped. Each row is multiplied with all
// weights; so many bytes of them take about a tenth of a second.
constexpr std::uint64_t kPartWeightBytes = 10'000'000'000;
constexpr std::uint64_t kPartRowsMin = 256;

/// Fails the task if the disk has corrupted a blob. The next attempt requests the blob again.
void verify_input(BlobCache& cache, const Blob& blob) {
  if (!cache.verify(blob)) {
    throw Error(ErrorCode::kFailed,
                "a cached blob is corrupt; check the disk of the node's --cache-dir");
  }
}

/// A shard's part of a round.
class Training final : public TaskWork {
 public:
  Training(const TaskRequest& request, const TaskStores& stores)
      : request_(request), stores_(stores) {}

  std::vector<Digest> gather() override {
    std::vector<Digest> missing;
    if (prepared_ == nullptr && !shard_) {
      prepared_ = stores_.samples.find(request_.shard.digest, request_.rule);
    }
    if (prepared_ == nullptr && !shard_) {
      shard_ = stores_.blobs.find(request_.shard.digest);
    }
    if (prepared_ == nullptr && !shard_) {
      missing.push_back(request_.shard.digest);
    }
    if (!weights_) {
      weights_ = stores_.blobs.find(request_.weights.digest);
    }
    if (!weights_) {
      missing.push_back(request_.weights.digest);
    }
    return missing;
  }

  std::optional<std::string> compute(ml::Trainer& trainer,
                                     const std::stop_token& stop,
                                     TaskAnswer& answer) override {
    prepare();
    const ml::TaskPosition position = {
        .round = request_.task.round, .rounds = request_.rounds, .shard = request_.task.shard};
    ml::TrainingResult result =
        trainer.train(request_.rule, prepared_->samples, *weights_->bytes, position, stop);
    if (result.cancelled || result.diverged) {
      answer.state = result.cancelled ? TaskState::kCancelled : TaskState::kDiverged;
      return std::nullopt;
    }
    answer.loss = result.loss;
    answer.epochs = result.epochs;
    return std::move(result.delta);
  }

 private:
  void prepare() {
    verify_input(stores_.blobs, *weights_);
    if (prepared_ == nullptr) {
      verify_input(stores_.blobs, *shard_);
      prepared_ = prepare_shard(*shard_->bytes, request_.rule);
      stores_.samples.put(request_.shard.digest, request_.rule, prepared_);
      shard_.reset();
    }
    const ml::Topology& topology = request_.rule.topology;
    if (prepared_->features != topology.features() || prepared_->classes > topology.outputs() ||
        prepared_->amounts != ml::regression_target_count(request_.rule.objective, topology) ||
        request_.weights.bytes != ml::weight_bytes(request_.rule)) {
      throw invalid_input("the shard or the weights do not match the topology");
    }
  }

  const TaskRequest& request_;
  const TaskStores stores_;
  std::optional<Blob> weights_;
  std::optional<Blob> shard_;  // if it has yet to be prepared
  std::shared_ptr<const PreparedShard> prepared_;
};

/// A batch of rows.
class Prediction final : public TaskWork {
 public:
  Prediction(const TaskRequest& request, const TaskStores& stores)
      : request_(request), stores_(stores) {}

  std::vector<Digest> gather() override {
    if (model_ == nullptr && !file_) {
      model_ = stores_.models.find(request_.weights.digest);
    }
    if (model_ == nullptr && !file_) {
      file_ = stores_.blobs.find(request_.weights.digest);
    }
    return model_ == nullptr && !file_ ? std::vector<Digest>{request_.weights.digest}
                                       : std::vector<Digest>{};
  }

  std::optional<std::string> compute(ml::Trainer& /*trainer*/,
                                     const std::stop_token& stop,
                                     TaskAnswer& answer) override {
    if (model_ == nullptr) {
      verify_input(stores_.blobs, *file_);
      try {
        model_ = stores_.models.put(*file_);
      } catch (const ModelTooLarge& error) {
        answer.state = TaskState::kFailed;
        answer.message = error.what();
        answer.too_large = true;
        return std::nullopt;
      }
      file_.reset();
    }
    const RawRows& rows = request_.batch->rows;
    check_call(rows, model_->layout());
    const std::size_t row_bytes = rows.values.size() / rows.rows;
    const std::uint64_t at_once = std::max(kPartRowsMin, kPartWeightBytes / model_->bytes());
    Predictions all;
    for (std::uint64_t first = 0; first < rows.rows; first += at_once) {
      if (stop.stop_requested()) {
        answer.state = TaskState::kCancelled;
        return std::nullopt;
      }
      RawRows part = rows;
      part.rows = static_cast<std::uint32_t>(std::min(at_once, rows.rows - first));
      part.values = rows.values.substr(first * row_bytes, part.rows * row_bytes);
      const Predictions more = model_->predict(part);
      all.classes += more.classes;
      all.values += more.values;
    }
    return packed(all);
  }

 private:
  const TaskRequest& request_;
  const TaskStores stores_;
  std::shared_ptr<LoadedModel> model_;
  std::optional<Blob> file_;  // if the model has yet to be made of it
};

bool are_same_rows(const TaskRequest& one, const TaskRequest& other) {
  return one.batch.has_value() == other.batch.has_value() &&
         (!one.batch || (one.batch->first_row == other.batch->first_row &&
                         one.batch->rows.rows == other.batch->rows.rows));
}

}  // namespace

bool is_same_work(const TaskRequest& one, const TaskRequest& other) {
  return one.job_digest == other.job_digest && one.weights == other.weights &&
         one.shard == other.shard && are_same_rows(one, other);
}

std::unique_ptr<TaskWork> work_of(const TaskRequest& request, const TaskStores& stores) {
  if (request.batch) {
    return std::make_unique<Prediction>(request, stores);
  }
  return std::make_unique<Training>(request, stores);
}

}  // namespace gradmill::node
