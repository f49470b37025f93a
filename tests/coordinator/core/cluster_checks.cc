// What the cluster checks of every answer of the scheduler.
#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

#include "coordinator/core/cluster.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/core/kinds/training.h"

namespace gradmill::coordinator {

void Cluster::expect_progress() const {
  const std::vector<std::string> live = scheduler_.jobs().live();
  for (std::size_t n = 0; n < live.size(); ++n) {
    if (n == 0 || job(live[n]).state != JobState::kPending) {
      expect_progress(job(live[n]));
    }
  }
}

void Cluster::expect_progress(const Job& first) const {
  if (!first.round) {
    const bool waits = !to_validate_.empty() || !saves_.empty() || first.move;
    EXPECT_TRUE(waits) << "nobody runs, though " << first.id << " could";
    return;
  }
  const auto is_its = [&](const auto& round) { return round.job == first.id; };
  if (first.round->complete()) {
    EXPECT_TRUE(prediction_of(first) ||
                std::any_of(to_advance_.begin(), to_advance_.end(), is_its) ||
                std::count_if(to_validate_.begin(), to_validate_.end(), is_its) == 2);
    return;
  }
  EXPECT_TRUE(!offers_.empty() || scheduler_.wakeup(now_)) << "nothing will ever happen again";
  // A task that no node has turned down stays behind only where no node is idle, or for the moment
  // in which another job is awaited.
  const auto& running = scheduler_.jobs().running();
  // It may be at work meanwhile on a node that has been set aside, or given to another job.
  const bool stands_back =
      (first.crowded_out || first.round->has_takers()) &&
      std::any_of(running.begin(), running.end(), [&](const auto& one) {
        return one.second != &first && one.second->anticipation.is_expected(now_);
      });
  if (!stands_back && first.round->pending().size() > first.round->restricted().size()) {
    std::vector<NodeView> views = scheduler_.nodes().views({}, {}, now_);
    std::erase_if(views, [&](const NodeView& view) {
      return !first.round->wants(view.id) || !scheduler_.job_nodes().serves(view.id, first);
    });
    EXPECT_TRUE(views.empty() ||
                std::any_of(views.begin(),
                            views.end(),
                            [](const NodeView& view) { return view.in_flight > 0; }))
        << "a task waits, and all nodes are idle";
  }
}

void Cluster::note(const SendOffer& action) {
  const TaskId& id = action.offer.id;
  EXPECT_TRUE(seen_.insert(id).second) << "an offer was made twice";
  EXPECT_TRUE(up_.contains(action.node)) << "an offer to a node that is down";
  EXPECT_TRUE(scheduler_.nodes().usable(action.node, now_)) << "an offer to a node set aside";
  const auto out = std::count_if(offers_.begin(), offers_.end(), [&](const Offer& offer) {
    return offer.node == action.node;
  });
  EXPECT_LT(out, std::ptrdiff_t{slots_.at(action.node)})
      << "an offer to a node without a free slot";
  for (const Offer& offer : offers_) {
    const TaskId& other = offer.task.id;
    const bool same = !offer.cancelled && other.job == id.job && other.shard == id.shard;
    EXPECT_TRUE(!same || offer.node != action.node) << "two wanted offers of one task on a node";
  }
  EXPECT_TRUE(state(id.job) == JobState::kRunning || state(id.job) == JobState::kRecovering);
  const auto [known, is_new] = digests_.try_emplace(action.offer.job);
  if (is_new) {
    known->second = job_digest(*action.offer.job);
  }
  EXPECT_EQ(action.offer.job_digest, known->second);
  EXPECT_EQ(action.offer.rows.has_value(), action.offer.job->prediction() != nullptr);
  if (!action.offer.rows) {
    check_training(action.offer);
  }
  offers_.push_back({action.node, action.offer, false});
}

void Cluster::check_training(const TaskOffer& offer) const {
  const auto advanced = advanced_.find(offer.id.job);
  EXPECT_EQ(offer.id.round, (advanced == advanced_.end() ? 0 : advanced->second) + 1);
  EXPECT_EQ(offer.shard, make_blob(shard_name(offer.id.job, offer.id.shard)).ref);
  EXPECT_EQ(offer.weights.ref, make_blob(weights_of(offer.id.job, offer.id.round - 1)).ref);
}

void Cluster::note(const CancelTask& action) {
  const auto found = std::find_if(offers_.begin(), offers_.end(), [&](const Offer& offer) {
    return offer.task.id == action.task && offer.node == action.node;
  });
  ASSERT_NE(found, offers_.end()) << "a cancel of an offer that is not out";
  EXPECT_FALSE(found->cancelled) << "a second cancel of an offer";
  found->cancelled = true;
}

void Cluster::note(const EndCalls& action) {
  EXPECT_EQ(wanted(action.node), std::vector<TaskId>{}) << "calls end that are not in vain";
}

void Cluster::note(const AggregateRound& action) {
  EXPECT_TRUE(std::none_of(to_advance_.begin(), to_advance_.end(), [&](const AggregateRound& one) {
    return one.job == action.job;
  })) << "two rounds to advance at a time";
  EXPECT_EQ(action.round, ++advanced_[action.job]) << "a round advanced twice or out of order";
  ASSERT_NE(action.server, nullptr);
  EXPECT_EQ(action.server->first,
            action.round == 1 ? std::vector<double>{} : std::vector<double>{action.round - 1.0});
  for (const TaskId& task : wanted()) {
    EXPECT_NE(task.job, action.job);
  }
  const bool is_exact = action.specification->training().quorum == 0;
  EXPECT_TRUE(!is_exact || action.deltas.size() == action.specification->shards.size());
  EXPECT_EQ(action.weights.ref, make_blob(weights_of(action.job, action.round - 1)).ref);
  for (std::uint32_t shard = 0; is_exact && shard < action.deltas.size(); ++shard) {
    EXPECT_EQ(*action.deltas[shard].bytes, delta_of({action.job, action.round, shard, 0}));
    EXPECT_EQ(action.rows.at(shard), shard_rows_.at(action.job).at(shard));
  }
  std::uint64_t counted = 0;
  for (const auto& [node, tally] : job(action.job).tallies) {
    counted += tally.tasks;
  }
  EXPECT_TRUE(!is_exact || counted == action.round * action.deltas.size())
      << "not each task exactly once";
  to_advance_.push_back(action);
}

void Cluster::note(const ValidateRound& action) {
  EXPECT_EQ(action.round, ++validated_[action.job]) << "a round validated twice or out of order";
  EXPECT_EQ(action.weights.ref, make_blob(weights_of(action.job, action.round)).ref);
  to_validate_.push_back(action);
}

void Cluster::note(const MakeVersion& action) {
  EXPECT_FALSE(has_ended(state(action.job))) << "what a job makes comes before its end";
  to_make_.push_back(action.job);
}

void Cluster::note(const JobPaused& action) {
  EXPECT_EQ(state(action.job), JobState::kPaused);
  EXPECT_FALSE(job(action.job).move);
}

void Cluster::note(const ReleaseJob& action) {
  EXPECT_EQ(std::count(ended_.begin(), ended_.end(), action.job), 0) << "a job ended twice";
  EXPECT_TRUE(has_ended(state(action.job)));
  EXPECT_NE(action.weights.bytes, nullptr);
  EXPECT_EQ(action.weights.ref,
            make_blob(weights_of(action.job, round_of_weights(job(action.job)))).ref);
  ended_.push_back(action.job);
  std::erase_if(to_advance_, [&](const AggregateRound& one) { return one.job == action.job; });
  std::erase_if(to_validate_, [&](const ValidateRound& one) { return one.job == action.job; });
}

std::uint32_t Cluster::round_of_weights(const Job& job) const {
  if (training_of(job) == nullptr) {
    return 0;
  }
  const auto finished = static_cast<std::uint32_t>(training_of(job)->finished().size());
  if (job.specification->training().early_stop == 0 || finished == 0) {
    return finished;
  }
  const auto rank = [&](std::uint32_t round) {
    return std::pair(rows_left_out_of(round), error_of(round));
  };
  std::uint32_t best = 1;
  for (std::uint32_t round = 2; round <= finished; ++round) {
    best = rank(round) < rank(best) ? round : best;
  }
  return best;
}

}  // namespace gradmill::coordinator
