#include "coordinator/service/durable_calls.h"

#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

// Whoever asked makes the call again.
constexpr std::chrono::seconds kDurableWait{2};

}  // namespace

void DurableCalls::check_store() {
  if (const std::optional<Error> error = journal_.failure()) {
    throw Error(*error);
  }
}

void DurableCalls::count_as_made(const std::string& call) {
  const std::optional<std::int64_t> made_ms = made(call);
  if (!call.empty() && (!made_ms || recent_calls_.take_unsaved(call))) {
    const CallMade record = {call, made_ms.value_or(scheduler_->wall_ms(TimePoint::clock::now()))};
    recent_calls_.add(record);
    journal_.add(0, record);
  }
}

std::optional<std::int64_t> DurableCalls::transact(
    const CallMade& call,
    Journal::IfBlocked if_blocked,
    const std::function<Journal::Transaction()>& prepare) {
  std::optional<std::int64_t> made_ms;
  const auto is_repeated = [&] {
    const std::unique_lock lock = scheduler_.lock();
    check_not_pending(call.call);
    made_ms = made(call.call);
    return made_ms.has_value();
  };
  try {
    journal_.transact(if_blocked, [&] {
      return is_repeated() ? Journal::Transaction{} : with_key(prepare(), call);
    });
  } catch (const Error&) {
    // A refusal means that nothing has changed, which is untrue after an earlier attempt.
    if (!is_repeated()) {
      throw;
    }
  }
  return made_ms;
}

Journal::Transaction DurableCalls::with_key(Journal::Transaction transaction,
                                            const CallMade& call) {
  if (call.call.empty()) {
    return transaction;
  }
  transaction.records.emplace_back(call);
  transaction.on_commit = [this, call, apply = std::move(transaction.on_commit)] {
    apply();
    const std::unique_lock lock = scheduler_.lock();
    recent_calls_.add(call);
    pending_call_.clear();
  };
  const std::unique_lock lock = scheduler_.lock();
  pending_call_ = call.call;
  return transaction;
}

void DurableCalls::check_not_pending(const std::string& call) const {
  if (!call.empty() && call == pending_call_) {
    throw journal_.not_durable_yet();
  }
}

std::uint64_t DurableCalls::ticket_of(const std::string& job) const {
  const auto asked = asked_.find(job);
  return asked == asked_.end() ? 0 : asked->second;
}

bool DurableCalls::is_durable(const std::string& job) const {
  return scheduler_->tickets().is_settled(ticket_of(job));
}

void DurableCalls::await_durable(std::unique_lock<std::mutex>& lock, const std::string& job) {
  const std::uint64_t ticket = ticket_of(job);
  const auto is_settled = [&] { return scheduler_->tickets().is_settled(ticket); };
  const auto is_decided = [&] { return is_journal_closed_ || is_settled(); };
  if (!scheduler_.await_through_stop(lock, TimePoint::clock::now() + kDurableWait, is_decided) &&
      scheduler_.is_stopping()) {
    // Nobody could ask again; the journal's last commit decides.
    scheduler_.await_through_stop(lock, TimePoint::max(), is_decided);
  }
  if (is_settled()) {
    return;
  }
  scheduler_.check_running();
  throw journal_.not_durable_yet();
}

void DurableCalls::save(Save action) {
  if (asking_) {
    asked_[job_of(action.record)] = action.ticket;
  }
  const bool is_asked_for =
      asked_about_.empty() || (std::holds_alternative<StateChanged>(action.record) &&
                               job_of(action.record) == asked_about_);
  CallMade call = is_asked_for ? std::exchange(asked_by_, {}) : CallMade{};
  if (std::holds_alternative<StateChanged>(action.record)) {
    const auto put_off = put_off_.extract(job_of(action.record));
    if (put_off && !call.call.empty()) {
      count_as_made(put_off.mapped().call);  // This one overrides it.
    } else if (put_off && recent_calls_.take_unsaved(put_off.mapped().call)) {
      call = put_off.mapped();
    }
  }
  journal_.add(action.ticket, std::move(action.record), std::move(call));
}

void DurableCalls::note_unsaved(const CallMade& call) {
  recent_calls_.set_unsaved(call.call);
  if (const Job* const job = scheduler_->find(asked_about_);
      !call.call.empty() && job != nullptr && job->next_command) {
    count_as_made(std::exchange(put_off_[asked_about_], call).call);  // This one overrides it.
  }
}

void DurableCalls::close() {
  is_journal_closed_ = true;
  scheduler_.tell_of_change();
}

}  // namespace gradmill::coordinator
