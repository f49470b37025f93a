#include "simulation/arithmetic.h"

#include <cstring>
#include <numeric>
#include <utility>

#include "base/checksum.h"
#include "ml/ensemble.h"
#include "simulation/dice.h"

namespace gradmill::simulation {

using coordinator::Aggregation;

Blob named(std::string bytes) {
  Blob blob;
  const std::uint64_t name = checksum(bytes);
  std::memcpy(blob.ref.digest.bytes.data(), &name, sizeof name);
  blob.ref.bytes = bytes.size();
  blob.bytes = share_bytes(std::move(bytes));
  return blob;
}

Blob number_blob(std::uint64_t number) {
  std::string bytes(sizeof number, '\0');
  std::memcpy(bytes.data(), &number, sizeof number);
  return named(std::move(bytes));
}

namespace {

constexpr std::size_t kNumberBytes = sizeof(std::uint64_t);

std::uint64_t number_at(const Blob& blob, std::size_t place) {
  std::uint64_t number = 0;
  std::memcpy(&number, &blob.bytes->at(place * kNumberBytes), kNumberBytes);
  return number;
}

std::uint64_t number_of(const Blob& blob) {
  std::uint64_t sum = 0;
  for (std::size_t place = 0; place < blob.bytes->size() / kNumberBytes; ++place) {
    sum += number_at(blob, place);
  }
  return sum;
}

}  // namespace

Part part_of(const JobSpecification& job, std::uint32_t round, std::uint32_t task) {
  if (!job.is_ensemble()) {
    return {round, task};
  }
  ml::TaskPosition position;
  position.round = round;
  position.shard = task;
  const std::uint32_t member = ml::fit_at(position.round, position.shard);
  return {member + 1, member};
}

std::vector<std::uint32_t> shards_of(const JobSpecification& job, std::uint32_t round) {
  if (job.is_ensemble()) {
    return {round - 1};
  }
  std::vector<std::uint32_t> all(job.shards.size());
  std::iota(all.begin(), all.end(), 0U);
  return all;
}

Blob delta_of(const JobSpecification& job, const Digest& digest, Part part, const Blob& weights) {
  std::uint64_t key = 0;
  std::memcpy(&key, digest.bytes.data(), sizeof key);
  key = mixed(key ^ number_at(weights, job.is_ensemble() ? part.shard : 0));
  // A fit of a search depends on the results of the rungs before its own.
  for (std::uint32_t fit = 0;
       job.is_ensemble() && ml::end_of_rung(job.training().rule, fit) <= part.shard;
       ++fit) {
    key = mixed(key ^ number_at(weights, fit));
  }
  return number_blob(mixed(key ^ (std::uint64_t{part.round} << 32U | part.shard)));
}

Blob predictions_of(const Digest& job, std::uint32_t shard, const coordinator::RowRange& rows) {
  std::uint64_t key = 0;
  std::memcpy(&key, job.bytes.data(), sizeof key);
  std::string classes;
  std::string probabilities;
  for (std::uint64_t row = rows.first; row < rows.first + rows.count; ++row) {
    const std::uint64_t draw = mixed(key ^ (std::uint64_t{shard} << 32U | row));
    classes += {static_cast<char>(draw % 2), '\0'};
    const float probability = 0.5F + static_cast<float>(draw >> 48U) / 200'000;
    std::string bytes(sizeof probability, '\0');
    std::memcpy(bytes.data(), &probability, sizeof probability);
    probabilities += bytes;
  }
  return named(classes + probabilities);
}

std::uint32_t wrong_in(const Blob& predictions, std::uint32_t rows) {
  std::uint32_t wrong = 0;
  for (std::uint32_t row = 0; row < rows; ++row) {
    wrong += predictions.bytes->at(std::size_t{2} * row) != 0 ? 1U : 0U;
  }
  return wrong;
}

Aggregation step_of(const JobSpecification& job,
                    std::uint32_t round,
                    const Blob& weights,
                    const std::vector<Blob>& deltas,
                    const std::vector<std::uint64_t>& rows,
                    const ml::ServerState& server) {
  Aggregation step;
  if (job.is_ensemble()) {
    std::string members(*weights.bytes);
    members.replace((round - 1) * kNumberBytes, kNumberBytes, *deltas.at(0).bytes);
    step.weights = named(std::move(members));
    step.server = std::make_shared<const ml::ServerState>();
    return step;
  }
  const double memory = server.first.empty() ? 0 : server.first.front();
  std::uint64_t sum = mixed(number_of(weights) ^ static_cast<std::uint64_t>(memory));
  for (std::size_t n = 0; n < deltas.size(); ++n) {
    sum = mixed(sum ^ number_of(deltas[n])) + rows.at(n);
  }
  step.weights = number_blob(sum);
  ml::ServerState next;
  next.first.push_back(static_cast<double>(mixed(sum) >> 40U));
  step.server = std::make_shared<const ml::ServerState>(std::move(next));
  return step;
}

std::optional<double> error_of(const JobSpecification& job,
                               std::uint32_t round,
                               const Blob& weights) {
  if (!is_validated(job.training(), round)) {
    return std::nullopt;
  }
  return static_cast<double>(mixed(number_of(weights)) % 8) / 8;
}

std::uint64_t rows_left_out_by(const Blob& weights) {
  const std::uint64_t draw = mixed(number_of(weights) + 1) % 8;
  return draw < 3 ? draw : 0;
}

FaultFree run_directly(const JobSpecification& job,
                       const Blob& initial,
                       const std::vector<std::uint64_t>& rows,
                       const Divergence& divergence) {
  const Digest digest = job_digest(job);
  FaultFree run{{initial}, {0}, false};
  std::shared_ptr<const ml::ServerState> server = std::make_shared<const ml::ServerState>();
  std::pair<std::uint64_t, double> least;  // rows left out, and the error over the others
  for (std::uint32_t round = 1; round <= job.training().rounds; ++round) {
    if (round == divergence.round) {
      run.diverges = true;
      break;
    }
    std::vector<Blob> deltas;
    for (const std::uint32_t shard : shards_of(job, round)) {
      deltas.push_back(delta_of(job, digest, {round, shard}, run.weights.back()));
    }
    Aggregation step = step_of(job, round, run.weights.back(), deltas, rows, *server);
    server = step.server;
    run.weights.push_back(std::move(step.weights));
    std::uint32_t best = run.bests.back();
    const std::optional<double> error = error_of(job, round, run.weights.back());
    const std::pair found(rows_left_out_by(run.weights.back()), error.value_or(0));
    const bool keeps_best = job.training().keep_best || job.training().early_stop > 0;
    if (keeps_best && error && (best == 0 || found < least)) {
      best = round;
      least = found;
    }
    run.bests.push_back(best);
    if (job.training().early_stop > 0 && round - best >= job.training().early_stop) {
      break;
    }
  }
  return run;
}

}  // namespace gradmill::simulation
