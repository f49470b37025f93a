#include "coordinator/core/mix.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <random>
#include <set>
#include <utility>

#include "coordinator/core/cluster.h"
#include "coordinator/core/drive.h"
#include "coordinator/core/policy/uniform_index.h"

namespace gradmill::coordinator {
namespace {

constexpr double kSecondsOfCall = 0.002;
constexpr std::uint64_t kRowsOfFullTask = 1000;
// Service is measured over so many times the longest task or pause, and this long at least.
constexpr double kTasksMeasured = 16;
constexpr double kSecondsMeasuredMin = 10;
// A task that is later than this has been copied.
constexpr double kSlownessWaitedFor = 3;

Duration duration_of(double seconds) {
  return std::chrono::ceil<Duration>(std::chrono::duration<double>(seconds));
}

template <class T>
T one_of(std::mt19937_64& generator, std::initializer_list<T> choices) {
  return choices.begin()[uniform_index(generator, choices.size())];
}

MixedJob draw_job(std::mt19937_64& generator, std::size_t number, std::size_t nodes) {
  MixedJob job;
  job.id = std::string(1, static_cast<char>('a' + number));
  job.predicts = number < 2 && one_of(generator, {false, false, true});
  job.rows.assign(job.predicts ? 1 : one_of(generator, {1U, 1U, 2U, 3U, 4U, 8U}), kRowsOfFullTask);
  const std::size_t tiny = one_of<std::size_t>(generator, {0, 0, 1, job.rows.size() - 1});
  std::fill_n(job.rows.begin(), std::min(tiny, job.rows.size() - 1), kRowsOfFullTask / 100);
  if (one_of(generator, {false, true})) {
    std::ranges::reverse(job.rows);
  }
  job.seconds_per_row = one_of(generator, {0.02, 0.02, 0.1, 0.5, 4.0, 4.0}) / kRowsOfFullTask;
  job.overstated = one_of(generator, {1.0, 1.0, 0.2, 5.0});
  job.pause = job.predicts ? 0 : one_of(generator, {0.002, 0.002, 0.03, 0.4});
  job.priority = {.level = one_of(generator, {0, 0, 0, 1}),
                  .weight = one_of(generator, {1U, 1U, 1U, 4U})};
  if (nodes > 1 && one_of(generator, {false, false, false, false, true})) {
    job.too_small = static_cast<NodeId>(uniform_index(generator, nodes));
    job.finds_out_late = one_of(generator, {false, true});
  }
  job.rounds = one_of(generator, {job.rounds, job.rounds, job.rounds, job.rounds, 1U, 3U});
  job.submitted = one_of(generator, {0.0, 0.3, 2.0, 5.0});
  return job;
}

/// One of several nodes may fail or refuse: for good, now and then, or a few times.
void draw_trouble(std::mt19937_64& generator, Mix& mix) {
  enum class Trouble { kNone, kBroken, kFlaky, kMishap, kLoaded };
  using enum Trouble;
  const auto node = static_cast<NodeId>(uniform_index(generator, mix.slots.size()));
  const Trouble trouble =
      one_of(generator, {kNone, kNone, kNone, kBroken, kFlaky, kMishap, kLoaded});
  if (trouble == kLoaded) {
    mix.loaded_node = node;
    mix.percent_refused = one_of(generator, {60U, 100U});
  } else if (trouble != kNone) {
    mix.broken_node = node;
    mix.percent_spoilt = trouble == kFlaky ? 5 : 100;
    mix.spoilt_max = trouble == kMishap ? one_of(generator, {1U, 3U}) : mix.spoilt_max;
  }
  for (MixedJob& job : mix.jobs) {
    if (job.too_small && mix.is_useless(node)) {
      job.too_small = node;  // A job that no node does would end.
    }
  }
}

/// The nodes, the users and the coordinator's own work in one mix.
class Play {
 public:
  explicit Play(const Mix& mix)
      : mix_(mix), cluster_(mix.policy, side_by_side()), service_(mix.jobs.size()) {
    cluster_.check_every(31);
    const bool begins_local = (mix.mode == SchedulingMode::kLocal) != mix.mode_set_at.has_value();
    cluster_.set_scheduling(begins_local ? SchedulingMode::kLocal : SchedulingMode::kGlobal);
    for (const std::uint32_t slots : mix.slots) {
      cluster_.add_node(slots);
    }
    double last_submitted = mix.mode_set_at.value_or(0);
    double longest = 0;
    for (const MixedJob& job : mix.jobs) {
      to_submit_.emplace(cluster_.now() + duration_of(job.submitted), &job);
      last_submitted = std::max(last_submitted, job.submitted);
      longest = std::max(
          {longest, job.longest_task() * std::min(mix.slowness, kSlownessWaitedFor), job.pause});
    }
    measured_from_ = cluster_.now() + duration_of(last_submitted + longest);
    seconds_measured_ = std::max(kSecondsMeasuredMin, kTasksMeasured * longest);
    end_ = measured_from_ + duration_of(seconds_measured_);
    const auto time_of = [&](std::optional<double> seconds) {
      return seconds ? cluster_.now() + duration_of(*seconds) : TimePoint::max();
    };
    stop_ = time_of(mix.stopped_at);
    set_mode_ = time_of(mix.mode_set_at);
  }

  std::vector<Service> run() {
    while (cluster_.now() < end_ && !testing::Test::HasFailure()) {
      while (do_what_is_due()) {
      }
      const TimePoint from = cluster_.now();
      const std::vector<double> at_work = slots_at_work();
      const std::set<std::size_t> stalled = stalled_jobs();
      if (const Duration wait = next_event() - from; !cluster_.pass_to_wakeup(wait)) {
        cluster_.jump(wait);
      }
      const std::chrono::duration<double> passed = cluster_.now() - std::max(from, measured_from_);
      for (std::size_t job = 0; job < at_work.size() && passed.count() > 0; ++job) {
        service_[job].slots += at_work[job] * passed.count() / seconds_measured_;
        service_[job].stalled += stalled.contains(job) ? passed.count() / seconds_measured_ : 0;
      }
    }
    return service_;
  }

 private:
  struct Begun {
    TimePoint ends_at{};
    double speed = 1;
  };

  /// One thing, since each changes what else is due; false if nothing is.
  bool do_what_is_due() {
    const TimePoint now = cluster_.now();
    if (stop_ <= now) {
      stop();
      return true;
    }
    if (set_mode_ <= now) {
      set_mode_ = TimePoint::max();
      cluster_.set_scheduling(mix_.mode);
      return true;
    }
    if (!to_submit_.empty() && to_submit_.begin()->first <= now) {
      submit(*to_submit_.extract(to_submit_.begin()).mapped());
      return true;
    }
    for (const Cluster::Offer& offer : cluster_.offers()) {
      const auto begun = begun_.find(offer.task.id);
      if (begun == begun_.end() || begun->second.ends_at <= now || offer.cancelled) {
        answer(offer);
        return true;
      }
    }
    for (const std::string& id : cluster_.scheduler().jobs().live()) {
      const MixedJob& job = mix_.jobs[index_of_.at(id)];
      if (cluster_.has_round_to_close(id) &&
          to_close_.try_emplace(id, now + duration_of(job.pause)).first->second <= now) {
        to_close_.erase(id);
        cluster_.close_round(id);
        if (has_ended(cluster_.state(id))) {
          cluster_.remove(id);
          to_submit_.emplace(now + duration_of(job.pause), &job);
        }
        return true;
      }
    }
    return false;
  }

  void submit(const MixedJob& job) {
    const std::string id = job.id + "-" + std::to_string(index_of_.size());
    index_of_[id] = static_cast<std::size_t>(&job - mix_.jobs.data());
    cluster_.set_priority(job.priority);
    if (job.predicts) {
      cluster_.submit_prediction(id, std::uint64_t{1} << 30U, 10);
      return;
    }
    JobSpecification like;
    like.training().rounds = job.rounds;
    like.training().rule.epochs =
        static_cast<std::uint32_t>(job.seconds_per_row * job.overstated * 1e6);
    cluster_.submit(id, job.rows, like);
  }

  void answer(const Cluster::Offer offer) {
    const TaskId& task = offer.task.id;
    const MixedJob& job = mix_.jobs[index_of_.at(task.job)];
    const bool had_begun = begun_.erase(task) > 0;
    if (offer.cancelled) {
      cluster_.lose(task, std::nullopt);
    } else if (had_begun && spoils(offer.node)) {
      ++spoilt_;
      cluster_.fail(task);
    } else if (had_begun) {
      cluster_.finish(task);
    } else if (uniform_index(dice_, 100) < mix_.percent_refused &&
               offer.node == mix_.loaded_node.value_or(offer.node)) {
      cluster_.refuse(task);
    } else if (job.too_small == offer.node && job.finds_out_late) {
      cluster_.lack_memory(task);
    } else if (job.too_small == offer.node) {
      cluster_.find_too_large(task);
    } else {
      const bool is_copy = std::ranges::any_of(begun_, [&](const auto& one) {
        return one.first.job == task.job && one.first.shard == task.shard;
      });
      service_[index_of_.at(task.job)].copies += is_copy ? 1 : 0;
      const double seconds = job.seconds_of(job.rows[task.shard % job.rows.size()]);
      const double slowness = offer.node == mix_.slow_node ? mix_.slowness : 1;
      begun_[task] = {.ends_at = cluster_.now() + duration_of(seconds * slowness),
                      .speed = mix_.is_useless(offer.node) ? 0 : 1 / slowness};
      cluster_.accept(task);
    }
  }

  bool spoils(NodeId node) {
    return node == mix_.broken_node && cluster_.now() >= measured_from_ &&
           spoilt_ < mix_.spoilt_max && uniform_index(dice_, 100) < mix_.percent_spoilt;
  }

  /// The nodes go on meanwhile; the users' clocks stand still.
  void stop() {
    constexpr std::chrono::minutes kStop{1};
    stop_ = TimePoint::max();
    cluster_.stop_for(kStop);
    measured_from_ += kStop;
    end_ += kStop;
  }

  [[nodiscard]] std::vector<double> slots_at_work() const {
    std::map<std::pair<std::size_t, std::uint32_t>, double> fastest;  // by job and shard
    for (const auto& [task, begun] : begun_) {
      double& speed = fastest[{index_of_.at(task.job), task.shard}];
      speed = std::max(speed, begun.speed);
    }
    std::vector<double> slots(mix_.jobs.size());
    for (const auto& [task, speed] : fastest) {
      slots[task.first] += speed;
    }
    return slots;
  }

  [[nodiscard]] std::set<std::size_t> stalled_jobs() const {
    std::set<std::size_t> stalled;
    for (const auto& [number, job] : cluster_.scheduler().jobs().running()) {
      const bool waits = job->round && !job->round->pending().empty() && job->round->offered() == 0;
      for (NodeId node = 0; waits && node < mix_.slots.size(); ++node) {
        const std::size_t index = index_of_.at(job->id);
        if (cluster_.in_flight(node) == 0 && !mix_.is_useless(node) &&
            node != mix_.jobs[index].too_small) {
          stalled.insert(index);
        }
      }
    }
    return stalled;
  }

  [[nodiscard]] TimePoint next_event() const {
    TimePoint next = std::min({end_, stop_, set_mode_});
    for (const auto& [time, job] : to_submit_) {
      next = std::min(next, time);
    }
    for (const auto& [task, begun] : begun_) {
      next = std::min(next, begun.ends_at);
    }
    for (const auto& [job, time] : to_close_) {
      next = std::min(next, time);
    }
    return next;
  }

  const Mix& mix_;
  Cluster cluster_;
  std::mt19937_64 dice_{1};
  std::uint32_t spoilt_ = 0;
  std::vector<Service> service_;
  std::multimap<TimePoint, const MixedJob*> to_submit_;
  std::map<TaskId, Begun> begun_;
  std::map<std::string, TimePoint> to_close_;
  std::map<std::string, std::size_t> index_of_;  // of the mix's job, for each that was submitted
  TimePoint stop_{};
  TimePoint set_mode_{};
  TimePoint measured_from_{};
  double seconds_measured_ = 0;
  TimePoint end_{};
};

}  // namespace

double MixedJob::seconds_of(std::uint64_t task_rows) const {
  return kSecondsOfCall + seconds_per_row * static_cast<double>(task_rows);
}

double MixedJob::longest_task() const { return seconds_of(std::ranges::max(rows)); }

bool Mix::is_useless(NodeId node) const {
  return (node == broken_node && percent_spoilt == 100 && spoilt_max == Mix().spoilt_max) ||
         (node == loaded_node && percent_refused == 100);
}

Mix draw_mix(std::uint64_t seed) {
  std::mt19937_64 generator(seed);
  Mix mix;
  mix.policy = one_of(generator, {"load-balancing", "load-balancing", "random", "round-robin"});
  mix.mode = one_of(generator, {false, false, false, true}) ? SchedulingMode::kLocal
                                                            : SchedulingMode::kGlobal;
  mix.slots.resize(one_of(generator, {1U, 2U, 2U, 3U}));
  for (std::uint32_t& slots : mix.slots) {
    slots = one_of(generator, {1U, 1U, 2U, 4U});
  }
  for (std::size_t jobs = one_of(generator, {2U, 2U, 3U, 4U}); mix.jobs.size() < jobs;) {
    mix.jobs.push_back(draw_job(generator, mix.jobs.size(), mix.slots.size()));
  }
  if (one_of(generator, {false, false, false, true})) {
    mix.stopped_at = 5.001;
  }
  if (one_of(generator, {false, false, false, true})) {
    mix.mode_set_at = 3;
  }
  if (mix.slots.size() > 1 && one_of(generator, {false, false, true})) {
    mix.slow_node = static_cast<NodeId>(uniform_index(generator, mix.slots.size()));
    mix.slowness = one_of(generator, {1.5, 3.0, 30.0});
  }
  mix.percent_refused = one_of(generator, {0U, 0U, 0U, 40U});
  if (mix.slots.size() > 1) {
    draw_trouble(generator, mix);
  }
  return mix;
}

std::vector<Service> play(const Mix& mix) { return Play(mix).run(); }

std::ostream& operator<<(std::ostream& out, const Mix& mix) {
  out << mix.policy << ", " << name_of(mix.mode) << (mix.stopped_at ? ", stopped" : "")
      << ", slots " << testing::PrintToString(mix.slots);
  if (mix.mode_set_at) {
    out << ", in that mode from " << *mix.mode_set_at << " s";
  }
  if (mix.percent_refused > 0) {
    out << ", " << mix.percent_refused << " % refused";
  }
  if (mix.loaded_node) {
    out << " by node " << *mix.loaded_node;
  }
  if (mix.broken_node) {
    out << ", node " << *mix.broken_node << " spoils " << mix.percent_spoilt << " %, at most "
        << mix.spoilt_max;
  }
  if (mix.slow_node) {
    out << ", node " << *mix.slow_node << " takes x" << mix.slowness;
  }
  for (const MixedJob& job : mix.jobs) {
    out << "\n  " << job.id << (job.predicts ? " predicts" : " trains") << " from " << job.submitted
        << " s: rows " << testing::PrintToString(job.rows) << ", up to " << job.longest_task()
        << " s, stated x" << job.overstated << ", pause " << job.pause << " s, priority "
        << job.priority.level << ", weight " << job.priority.weight;
    if (job.too_small) {
      out << ", node " << *job.too_small
          << (job.finds_out_late ? " has no memory" : " is too small");
    }
    if (!job.predicts && job.rounds < MixedJob().rounds) {
      out << ", anew after " << job.rounds << " rounds";
    }
  }
  return out;
}

}  // namespace gradmill::coordinator
