#include "coordinator/store/large_files.h"

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/overload.h"
#include "coordinator/store/fit_files.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/model_files.h"

namespace gradmill::coordinator {
namespace {

// A text also has what the records to come say: of an end, and of statistics.
constexpr std::size_t kMoreText = std::size_t{64} << 10U;

LargeFile weights_of(const Checkpoint& checkpoint, const StoredProgress& progress) {
  return {large_sections(checkpoint), text_of(progress).size() + kMoreText};
}

LargeFile file_of(const ModelAdded& added) {
  return {large_sections(added), text_of(NumberedModel{0, added.version}).size() + kMoreText};
}

}  // namespace

std::uint64_t large_bytes(const Record& record) {
  return std::visit(
      Overload{
          [](const JobAdded& one) -> std::uint64_t { return first_weights_of(one).bytes->size(); },
          [](const RoundFinished& one) {
            const ml::ServerState& server = *one.checkpoint.server;
            return one.checkpoint.weights.ref.bytes + one.checkpoint.best_weights.ref.bytes +
                   (server.first.size() + server.second.size()) * sizeof(double);
          },
          [](const StateChanged& one) {
            return one.version == nullptr ? std::uint64_t{0} : one.version->file.ref.bytes;
          },
          [](const FitFinished& one) { return one.fit.result.ref.bytes; },
          [](const ModelAdded& one) { return one.file.ref.bytes; },
          [](const auto& /*other*/) { return std::uint64_t{0}; }},
      record);
}

std::vector<LargeFile> large_files_of(std::span<const Record> records) {
  std::vector<LargeFile> files;
  std::optional<LargeFile> weights;
  std::vector<const FinishedFit*> fits;  // that still wait after all records
  for (const Record& record : records) {
    std::visit(Overload{[&](const JobAdded& one) {
                          Checkpoint first;
                          first.weights = first_weights_of(one);
                          first.server = std::make_shared<const ml::ServerState>();
                          weights = weights_of(first, {});
                        },
                        [&](const RoundFinished& one) {
                          StoredProgress progress;
                          progress.tallies = one.tallies;
                          weights = weights_of(one.checkpoint, progress);
                          std::erase_if(fits, [&](const FinishedFit* fit) {
                            return fit->task.shard < one.checkpoint.round;
                          });
                        },
                        [&](const StateChanged& one) {
                          if (has_ended(one.state)) {
                            fits.clear();
                          }
                          if (one.version != nullptr) {
                            files.push_back(file_of(*one.version));
                          }
                        },
                        [&](const FitFinished& one) { fits.push_back(&one.fit); },
                        [&](const ModelAdded& one) { files.push_back(file_of(one)); },
                        [](const auto& /*other*/) {}},
               record);
  }
  if (weights) {
    files.push_back(*std::move(weights));
  }
  for (const FinishedFit* const fit : fits) {
    files.push_back({large_sections(*fit), kMoreText});
  }
  return files;
}

}  // namespace gradmill::coordinator
