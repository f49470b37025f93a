#include "pipeline/workflow/cross_stages.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "base/spilled_bytes.h"
#include "ml/crosses/cell_sums.h"
#include "pipeline/encode/partition_encoding.h"

namespace gradmill::pipeline {
namespace {

/// Divides the crosses among the tasks that merge them.
std::vector<ml::CrossPlan> plans_of_merges(const ml::CrossPlan& plan) {
  constexpr std::size_t kMergesMax = 32;
  const std::size_t crosses = plan.crosses.size();
  const std::size_t merges = std::min(crosses, kMergesMax);
  std::vector<ml::CrossPlan> plans;
  for (std::size_t n = 0; n < merges; ++n) {
    const std::size_t first = n * crosses / merges;
    plans.push_back(plan.slice(first, (n + 1) * crosses / merges - first));
  }
  return plans;
}

std::string merge_stage(const job::StageInput& input) {
  const auto plan = decode_binary<ml::CrossPlan>(input.request);
  std::vector<std::string_view> parts;
  for (const Blob& part : input.attachments) {
    parts.push_back(*part.bytes);
  }
  const SharedBytes sums =
      share_or_spill(ml::merge_cells(plan, 0, plan.crosses.size(), parts, input.stop));
  input.emit({{{sha256(*sums), sums->size()}, sums}});
  return "";
}

}  // namespace

std::vector<std::string> count_cells(const ml::CrossPlan& plan,
                                     std::span<const std::string> stripes) {
  std::string joined;  // A stripe's floats are not aligned.
  std::vector<ml::BorrowedShard> rows;
  if (!stripes.empty() && !plan.crosses.empty()) {
    std::vector<formats::ShardView> views;
    for (const std::string& stripe : stripes) {
      views.push_back(Stripe::view(stripe).rows);
    }
    formats::concatenate_shards(views, [&](std::string_view part) { joined += part; });
    rows.push_back(formats::borrow_shard(joined));
  }
  std::vector<std::string> counts;
  for (const ml::CrossPlan& part : plans_of_merges(plan)) {
    counts.push_back(ml::count_cells(part, rows));
  }
  return counts;
}

std::vector<Blob> merge_cells(const ml::CrossPlan& plan,
                              std::span<const std::vector<Blob>> counts,
                              std::uint64_t rows,
                              StageRunner& runner) {
  std::vector<StageCall> calls;
  for (const ml::CrossPlan& part : plans_of_merges(plan)) {
    std::vector<Blob> attachments;
    for (const std::vector<Blob>& of_partition : counts) {
      BinaryReader::require(calls.size() < of_partition.size());
      attachments.push_back(of_partition[calls.size()]);
    }
    calls.push_back(
        {job::stage_input("merge cells", encode_binary(part), std::move(attachments)), rows});
  }
  std::vector<Blob> sums;
  std::ranges::transform(
      runner.run(std::move(calls)), std::back_inserter(sums), &StageOutput::only_part);
  return sums;
}

void register_cross_stages() { job::register_stage("merge cells", reporting_errors<merge_stage>); }

}  // namespace gradmill::pipeline
