#include "simulation/learner.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/checksum.h"
#include "job/task_output.h"
#include "ml/ensemble/fit_in_rounds.h"

namespace gradmill::simulation {
namespace {

constexpr std::size_t kHashBytes = 16;
constexpr std::size_t kAnswerBytes =
    256;  // Larger than the state, so that nodes merge if they can.

std::string hash_text(std::string_view bytes) { return fmt::format("{:016x}", checksum(bytes)); }

/// The state is the message, followed by each shard's last answer, which is its next attachment.
class SimulatedRounds final : public ml::FitInRounds {
 public:
  SimulatedRounds(std::uint64_t seed, const FitBehaviour& behaviour)
      : seed_(seed), behaviour_(behaviour) {}

  ml::RoundState start(const ml::FitRequest& request,
                       std::span<const std::uint64_t> shard_rows) const override {
    return {
        std::vector(1 + shard_rows.size(), job::unhashed_blob(ml::encode_fit_request(request)))};
  }

  std::vector<Blob> attachments(std::span<const Blob> state, std::size_t shard) const override {
    return {state[1 + shard]};
  }

  std::string run(const ml::ShardOfFit& /*shard*/,
                  std::string_view /*message*/,
                  const ml::FitControl& /*control*/) const override {
    return {};
  }

  ml::RoundState merge(std::span<const Blob> state,
                       std::span<const std::string_view> answers,
                       double /*seconds*/) const override {
    ml::FitRequest message = ml::decode_fit_request(*state.front().bytes);
    ml::RoundState next = {std::vector<Blob>(1)};
    for (const std::string_view answer : answers) {
      message.start += answer.substr(0, kHashBytes);
      next.blobs.push_back(job::unhashed_blob(std::string(answer.substr(0, kHashBytes))));
    }
    next.blobs.front() = job::unhashed_blob(ml::encode_fit_request(message));
    const std::size_t rounds = message.start.size() / (kHashBytes * answers.size());
    next.progress.fraction = static_cast<double>(rounds) / behaviour_.rounds;
    if (rounds == behaviour_.rounds) {
      next.result = ml::TrainingResult{.delta = fit_output(seed_, message),
                                       .diverged = behaviour_.diverges == message.spec};
    }
    return next;
  }

  std::uint64_t answer_bytes_max() const override { return kAnswerBytes; }

 private:
  std::uint64_t seed_;
  FitBehaviour behaviour_;
};

class SimulatedLearner final : public ml::Learner {
 public:
  SimulatedLearner(std::uint32_t fold_count, std::uint64_t job_seed, const FitBehaviour& behaviour)
      : Learner({.row_width = 1, .outputs = 2}, fold_count, job_seed), behaviour_(behaviour) {}

  std::string_view name() const override { return "simulated"; }
  nlohmann::json settings() const override { return {{"folds", folds()}, {"seed", seed()}}; }
  ml::HyperparameterValues hyperparameters() const override { return {}; }
  nlohmann::ordered_json summary() const override { return {}; }
  ml::FitCost cost(std::uint64_t /*rows*/) const override { return {behaviour_.work, 1, 1024}; }
  ml::LearnerData prepare(const ml::BorrowedShard& /*shard*/) const override { return {}; }
  ml::FitResult fit(const ml::LearnerData& /*data*/,
                    const ml::FitRequest& /*request*/,
                    std::string_view /*checkpoint*/,
                    const ml::FitControl& /*control*/) const override {
    return {};
  }
  std::shared_ptr<const ml::FitInRounds> in_rounds() const override {
    return std::make_shared<SimulatedRounds>(seed(), behaviour_);
  }
  bool accepts(std::string_view parameters) const override {
    return parameters.size() == kHashBytes;
  }
  ml::MemberPtr member(std::string_view /*parameters*/,
                       double /*inverse_temperature*/) const override {
    return nullptr;
  }
  bool underfits(std::span<const ml::FitRecord* const> /*fits*/,
                 ml::Growth /*growth*/) const override {
    return true;
  }
  ml::LearnerPtr larger(ml::Growth /*growth*/) const override {
    return make_learner(folds(), seed(), behaviour_);
  }

 private:
  FitBehaviour behaviour_;
};

}  // namespace

ml::LearnerPtr make_learner(std::uint32_t folds,
                            std::uint64_t seed,
                            const FitBehaviour& behaviour) {
  return std::make_shared<SimulatedLearner>(folds, seed, behaviour);
}

std::string fit_output(std::uint64_t seed, const ml::FitRequest& request) {
  const ml::FitSpec& spec = request.spec;
  const std::string hash = hash_text(std::to_string(seed) + ml::encode_fit_request(request));
  const auto logit = static_cast<double>(checksum(hash) % 4);
  return ml::encode_fit_record({spec, 1, {{spec.fold}, {0}, {}, {logit, 0}}, hash});
}

std::string round_output(const BlobRef& shard,
                         std::string_view message,
                         std::span<const Blob> attachments) {
  return hash_text(fmt::format("{}{}{}", shard.digest.hex(), message, *attachments.front().bytes)) +
         std::string(kAnswerBytes - kHashBytes, ' ');
}

}  // namespace gradmill::simulation
