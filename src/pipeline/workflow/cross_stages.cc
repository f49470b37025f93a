#include "pipeline/workflow/cross_stages.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "base/spilled_bytes.h"
#include "ml/crosses/cell_sums.h"
#include "pipeline/encode/partition_encoding.h"

namespace gradmill::pipeline {
namespace {

/// The attachments are the outputs of the count stage.
struct MergeRequest {
  ml::CrossPlan plan{};
  std::uint64_t first = 0;
  std::uint64_t count = 0;
};

auto as_tuple(MaybeConst<MergeRequest> auto& request) {
  return std::tie(request.plan, request.first, request.count);
}

std::string count_stage(const job::StageInput& input) {
  BinaryReader::require(input.attachments.size() == 1);
  const EncodedPartition partition(stage_result(input.attachments.front()));
  std::vector<formats::ShardView> stripes;
  for (const auto& [shard, stripe] : partition.stripes) {
    stripes.push_back(stripe.rows);
  }
  std::string joined;  // A stripe's floats are not aligned.
  std::vector<ml::BorrowedShard> rows;
  if (!stripes.empty()) {
    formats::concatenate_shards(stripes, [&](std::string_view part) { joined += part; });
    rows.push_back(formats::borrow_shard(joined));
  }
  return ml::count_cells(decode_binary<ml::CrossPlan>(input.request), rows);
}

std::string merge_stage(const job::StageInput& input) {
  const auto [plan, first, count] = decode_binary<MergeRequest>(input.request);
  std::vector<std::string_view> parts;
  std::ranges::transform(input.attachments, std::back_inserter(parts), stage_result);
  return ml::merge_cells(plan, first, count, parts, input.stop);
}

}  // namespace

std::vector<Blob> sum_cells(const ml::CrossPlan& plan,
                            std::span<const EncodedRows> partitions,
                            StageRunner& runner) {
  if (plan.crosses.empty()) {
    return {};
  }
  std::vector<StageCall> calls;
  std::uint64_t rows = 0;
  for (const EncodedRows& partition : partitions) {
    calls.push_back(
        {job::stage_input("count cells", encode_binary(plan), {{partition.blob, nullptr}}),
         partition.rows});
    rows += partition.rows;
  }
  std::vector<Blob> counts;
  for (const BlobRef& output : runner.run(std::exchange(calls, {}))) {
    counts.push_back({output, nullptr});
  }
  constexpr std::size_t kMergesMax = 32;
  const std::size_t crosses = plan.crosses.size();
  const std::size_t merges = std::min(crosses, kMergesMax);
  const auto start_of = [&](std::size_t n) { return n * crosses / merges; };
  for (std::size_t n = 0; n < merges; ++n) {
    const MergeRequest request = {plan, start_of(n), start_of(n + 1) - start_of(n)};
    calls.push_back({job::stage_input("merge cells", encode_binary(request), counts), rows});
  }
  std::vector<Blob> sums;
  for (const BlobRef& output : runner.run(std::move(calls))) {
    const SharedBytes bytes = share_or_spill(std::string(stage_result(runner.load(output))));
    sums.push_back({{sha256(*bytes), bytes->size()}, bytes});
  }
  return sums;
}

void register_cross_stages() {
  job::register_stage("count cells", reporting_errors<count_stage>);
  job::register_stage("merge cells", reporting_errors<merge_stage>);
}

}  // namespace gradmill::pipeline
