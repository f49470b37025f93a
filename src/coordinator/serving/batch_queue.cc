#include "coordinator/serving/batch_queue.h"

#include <algorithm>
#include <utility>

namespace gradmill::coordinator {

bool BatchQueue::accepts(const QueuedRequest& request) const {
  return empty() || (request.model->file == front().model->file &&
                     request.rows.elements == front().rows.elements &&
                     request.caller.nodes == front().caller.nodes);
}

void BatchQueue::push_back(std::shared_ptr<QueuedRequest> request) {
  rows_ += requests_.emplace_back(std::move(request))->rows.rows;
}

void BatchQueue::push_front(std::shared_ptr<QueuedRequest> request) {
  rows_ += requests_.emplace_front(std::move(request))->rows.rows;
}

RequestBatch BatchQueue::pop_batch(std::uint64_t rows_max) {
  const ServedModel& model = *front().model;
  const auto limit = std::min<std::uint64_t>(rows_max, rows_at_once(model));
  RequestBatch batch;
  batch.reserve(size());
  std::uint64_t taken = 0;
  std::uint64_t bytes = 0;
  do {
    bytes += call_bytes(front().rows, model.layout);
    taken += front().rows.rows;
    batch.push_back(std::move(requests_.front()));
    requests_.pop_front();
  } while (!empty() && taken + front().rows.rows <= limit &&
           bytes + call_bytes(front().rows, model.layout) <= kCallBytesMax &&
           (front().failed_on.empty() || front().failed_on == batch.front()->failed_on));
  rows_ -= taken;
  return batch;
}

RequestBatch BatchQueue::pop_all() {
  RequestBatch all(requests_.begin(), requests_.end());
  *this = {};
  return all;
}

std::uint32_t total_rows(const RequestBatch& batch) {
  std::uint32_t rows = 0;
  for (const auto& request : batch) {
    rows += request->rows.rows;
  }
  return rows;
}

}  // namespace gradmill::coordinator
