#include "ml/inference/member.h"

#include <algorithm>
#include <mutex>

#include "ml/crosses/cross_tables.h"

namespace gradmill::ml {
namespace {

struct MemberKinds {
  std::mutex mutex;
  std::map<std::string, MemberKind> by_learner;
};

MemberKinds& member_kinds() {
  static MemberKinds kinds;
  return kinds;
}

}  // namespace

RowsView RowsView::slice(std::size_t first, std::size_t count) const {
  return std::visit(
      [&](const auto* start) { return RowsView{count, features, start + first * features}; },
      values);
}

void MemberBatch::reset(const RowsView& rows) {
  rows_ = rows;
  ++sequence_;
  floats_.clear();
  cross_inputs_.clear();
}

const float* MemberBatch::floats() {
  if (const auto* const values = std::get_if<const float*>(&rows_.values)) {
    return *values;
  }
  if (floats_.empty()) {
    const auto* const bytes = std::get<const std::uint8_t*>(rows_.values);
    floats_.assign(bytes, bytes + rows_.rows * rows_.features);
  }
  return floats_.data();
}

CompactRows MemberBatch::compact() {
  if (crosses_ == nullptr) {
    return {floats(), rows_.features};
  }
  if (cross_inputs_.empty()) {
    cross_inputs_.resize(rows_.rows * crosses_->inputs());
    crosses_->look_up(floats(), rows_.rows, rows_.features, cross_inputs_.data());
  }
  return {floats(), rows_.features, cross_inputs_.data(), crosses_->inputs()};
}

std::uint32_t cross_inputs_of(std::span<const WeightedMember> members) {
  std::uint32_t inputs = 0;
  for (const WeightedMember& weighted : members) {
    inputs = std::max(inputs, weighted.member->cross_inputs());
  }
  return inputs;
}

double total_weight(std::span<const WeightedMember> members) {
  double total = 0;
  for (const WeightedMember& weighted : members) {
    total += weighted.weight;
  }
  return total;
}

std::vector<MemberGroup> group_members(std::span<const WeightedMember> members) {
  std::vector<MemberGroup> groups;
  for (const auto& [member, weight] : members) {
    const MemberGroup key = {std::string(member->learner()), member->description()};
    const auto found = std::ranges::find_if(groups, [&](const MemberGroup& group) {
      return group.learner == key.learner && group.description == key.description;
    });
    MemberGroup& group = found == groups.end() ? groups.emplace_back(key) : *found;
    ++group.count;
    group.weight += weight;
  }
  for (const double total = total_weight(members); MemberGroup& group : groups) {
    group.weight /= total;
  }
  return groups;
}

std::uint32_t member_count(std::span<const MemberGroup> groups) {
  std::uint32_t count = 0;
  for (const MemberGroup& group : groups) {
    count += group.count;
  }
  return count;
}

void register_member_kind(const std::string& learner, MemberKind kind) {
  MemberKinds& kinds = member_kinds();
  const std::lock_guard lock(kinds.mutex);
  kinds.by_learner[learner] = kind;
}

MemberKind find_member_kind(const std::string& learner) {
  MemberKinds& kinds = member_kinds();
  const std::lock_guard lock(kinds.mutex);
  const auto found = kinds.by_learner.find(learner);
  return found == kinds.by_learner.end() ? nullptr : found->second;
}

}  // namespace gradmill::ml
