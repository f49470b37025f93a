#include "job/workflow/reading_kind.h"

#include <utility>

#include <fmt/format.h>

#include "base/diagnostic.h"
#include "protocol/job_status.h"

namespace gradmill::job {
namespace {

// This entry counts the starts of the current computation. Data that exhausts the executor's memory
// would otherwise crash it again after every restart.
constexpr std::uint32_t kStartsEntry = 0;
constexpr int kStartsMax = 20;

}  // namespace

ReadingKind::ReadingKind(const DurableState& state) : summary_(state.summary) {
  if (state.entries.contains(kStartsEntry)) {
    starts_ = std::stoi(state.entries.at(kStartsEntry).document);
  }
}

void ReadingKind::read_data(
    Effects& effects, const std::function<Step(const BlobLoader&, const std::stop_token&)>& work) {
  const auto run = [work](const BlobLoader& load, const std::stop_token& stop) -> Continuation {
    try {
      return [step = work(load, stop)](TimePoint /*now*/, Effects& later) { step(later); };
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kInvalidInput) {
        throw;
      }
      const Outcome outcome = {false, kInvalidInputReason, encode_diagnostic(error.diagnostic())};
      return [outcome](TimePoint /*now*/, Effects& later) { later.outcome = outcome; };
    }
  };
  effects.computations.push_back({.run = run, .reads_data = true});
}

Commit& ReadingKind::commit(Effects& effects, Step then) {
  on_durable_.push_back(std::move(then));
  return effects.commits.emplace_back(Commit{summary_});
}

void ReadingKind::acknowledged(Effects& effects) {
  const Step step = std::move(on_durable_.front());
  on_durable_.pop_front();
  step(effects);
}

void ReadingKind::count_start(Effects& effects, Step then) {
  if (++starts_ > kStartsMax) {
    reset_starts(commit(effects, [](Effects& /*later*/) {}));
    effects.outcome =
        Outcome{false,
                "interrupted",
                fmt::format("the coordinator stopped {} times while it read the data; if it ran "
                            "out of memory, train on a local copy of the data",
                            kStartsMax)};
  } else {
    commit(effects, std::move(then)).entries[kStartsEntry] = Entry{std::to_string(starts_)};
  }
}

void ReadingKind::reset_starts(Commit& change) {
  starts_ = 0;
  change.entries[kStartsEntry] = std::nullopt;
}

}  // namespace gradmill::job
