#include "coordinator/service/durable_calls.h"

#include <utility>

#include "base/disk_space.h"
#include "base/error.h"

namespace gradmill::coordinator {
namespace {

// The client retries after this time.
constexpr std::chrono::seconds kDurableWait{2};

}  // namespace

void DurableCalls::check_store() {
  if (const std::optional<Error> error = journal_.failure()) {
    throw Error(*error);
  }
}

void DurableCalls::store_key(const std::string& call) {
  if (!call.empty() && !accepted_at(call)) {
    const CallMade record{call, scheduler_->wall_ms(TimePoint::clock::now())};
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
    made_ms = accepted_at(call.call);
    return made_ms.has_value();
  };
  try {
    journal_.transact(if_blocked, [&] {
      return is_repeated() ? Journal::Transaction{} : with_key(prepare(), call);
    });
  } catch (const OutOfDiskSpace&) {
    const std::unique_lock lock = scheduler_.lock();
    if (pending_call_ == call.call) {
      pending_call_.clear();
    }
    throw;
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
  transaction.on_commit = [this, call, update = std::move(transaction.on_commit)] {
    update();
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

void DurableCalls::apply(const std::string& call, const Event& event) {
  current_call_ = CallMade{call, scheduler_->wall_ms(TimePoint::clock::now())};
  scheduler_.handle_locked(event);
  current_call_.reset();
  store_key(call);
}

std::uint64_t DurableCalls::ticket_of(const std::string& job) const {
  const auto found = awaited_tickets_.find(job);
  return found == awaited_tickets_.end() ? 0 : found->second;
}

bool DurableCalls::is_durable(const std::string& job) const {
  return scheduler_->saved_ticket() >= ticket_of(job);
}

void DurableCalls::await_durable(std::unique_lock<std::mutex>& lock, const std::string& job) {
  const std::uint64_t ticket = ticket_of(job);
  const auto is_settled = [&] { return scheduler_->saved_ticket() >= ticket; };
  const auto is_decided = [&] { return is_journal_closed_ || is_settled(); };
  if (!scheduler_.await_through_stop(lock, TimePoint::clock::now() + kDurableWait, is_decided) &&
      scheduler_.is_stopping()) {
    // The client cannot retry here, so wait for the journal's last commit.
    scheduler_.await_through_stop(lock, TimePoint::max(), is_decided);
  }
  if (is_settled()) {
    return;
  }
  scheduler_.check_running();
  throw journal_.not_durable_yet();
}

void DurableCalls::save(Save action) {
  CallMade call;
  if (current_call_) {
    call = std::exchange(*current_call_, {});
    recent_calls_.add(call);
    awaited_tickets_[job_of(action.record)] = action.ticket;
  }
  journal_.add(action.ticket, std::move(action.record), std::move(call));
}

void DurableCalls::close() {
  is_journal_closed_ = true;
  scheduler_.notify();
}

}  // namespace gradmill::coordinator
