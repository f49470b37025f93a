#include "coordinator/store/folded_commits.h"

#include <variant>

#include "base/overload.h"

namespace gradmill::coordinator::storage {
namespace {

void for_each_blob(auto& commit, const auto& visit) {
  for (auto& [key, entry] : commit.entries) {
    if (entry) {
      for (auto& part : entry->blobs) {
        visit(part);
      }
    }
  }
  for (auto& [key, output] : commit.outputs) {
    visit(output);
  }
}

void fold_into(FoldedCommits& folded, const std::string& id, const job::Commit& next) {
  job::Commit& total = folded.by_job[id];
  if (next.successor) {
    total = next;
  }
  total.summary = next.summary;
  for (const auto& [key, entry] : next.entries) {
    total.entries[key] = entry;
  }
  for (const auto& [key, output] : next.outputs) {
    total.outputs[key] = output;
  }
  for_each_blob(next, [&](const Blob& part) {
    if (part.ref.bytes > kInlineBlobBytes && part.ref.digest != Digest()) {
      folded.large.insert(part.ref.digest.hex());
    }
  });
}

}  // namespace

FoldedCommits fold_commits(std::span<const Record> records) {
  FoldedCommits folded;
  const Overload fold = {
      [&](const JobAdded& record) { fold_into(folded, record.job, record.initial); },
      [&](const JobCommitted& record) { fold_into(folded, record.job, record.commit); },
      [&](const StateChanged& record) {
        if (has_ended(record.state) && !record.end.resumable &&
            folded.by_job.contains(record.job)) {
          folded.by_job.at(record.job).entries.clear();
        }
      },
      [&](const JobRemoved& record) { folded.by_job.erase(record.job); },
      [](const auto& /*other record*/) {}};
  for (const Record& record : records) {
    std::visit(fold, record);
  }
  for (auto& [id, commit] : folded.by_job) {
    for_each_blob(commit, [&](Blob& part) {
      if (part.ref.digest == Digest()) {
        part.ref = {sha256(*part.bytes), part.bytes->size()};
      }
      folded.blobs.push_back(part);
    });
  }
  return folded;
}

}  // namespace gradmill::coordinator::storage
