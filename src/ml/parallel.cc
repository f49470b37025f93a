#include "ml/parallel.h"

#include <memory>

#include "ml/team.h"

namespace gradmill::ml {
namespace {

/// The calling thread's own, so that callers never wait for each other.
Team& team_of(int threads) {
  thread_local std::unique_ptr<Team> team;
  if (team == nullptr || team->threads() != threads) {
    team.reset();
    team = std::make_unique<Team>(threads);
  }
  return *team;
}

}  // namespace

void share_out(std::size_t count, int threads, const std::function<void(std::size_t, int)>& f) {
  if (Team::is_at_work()) {
    parallel_for(count, 1, f);
  } else {
    team_of(threads).run(count, f);
  }
}

int useful_parts(int threads) {
  return threads > 1 && !Team::is_at_work() ? team_of(threads).useful_parts() : 1;
}

void start_workers(int threads) {
  if (threads > 1) {
    static_cast<void>(team_of(threads));
  }
}

}  // namespace gradmill::ml
