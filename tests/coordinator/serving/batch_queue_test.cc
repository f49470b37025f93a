#include "coordinator/serving/batch_queue.h"

#include <gtest/gtest.h>

namespace gradmill::coordinator {
namespace {

std::shared_ptr<QueuedRequest> queued_rows(std::uint32_t rows, const std::string& file = "m") {
  ServedModel model;
  model.file = make_blob(file).ref;
  auto request = std::make_shared<QueuedRequest>();
  request->model = std::make_shared<ServedModel>(model);
  request->rows.rows = rows;
  return request;
}

TEST(BatchQueue, BatchesInArrivalOrderAndRetriesFirst) {
  BatchQueue queue;
  for (const std::uint32_t rows : {3U, 4U, 20U, 1U}) {
    queue.push_back(queued_rows(rows));
  }
  queue.push_front(queued_rows(2));
  EXPECT_EQ(total_rows(queue.pop_batch(10)), 9U);
  EXPECT_EQ(total_rows(queue.pop_batch(10)), 20U);
  EXPECT_EQ(queue.rows(), 1U);
}

TEST(BatchQueue, KeepsABatchWithinOneCall) {
  const std::string values(kCallBytesMax / 2, '\0');
  BatchQueue queue;
  for (int n = 0; n < 3; ++n) {
    const auto request = queued_rows(1);
    request->rows.values = values;
    queue.push_back(request);
  }
  EXPECT_EQ(queue.pop_batch(10).size(), 2U);
}

TEST(BatchQueue, SeparatesModelsElementTypesAndNodeFilters) {
  BatchQueue queue;
  queue.push_back(queued_rows(1));
  const RequestBatch others = {queued_rows(1, "other"), queued_rows(1), queued_rows(1)};
  others[1]->rows.elements = ElementType::kFloat;
  others[2]->caller.nodes = {"box"};
  for (const auto& other : others) {
    EXPECT_FALSE(queue.accepts(*other));
  }
  EXPECT_TRUE(queue.accepts(*queued_rows(5)));
}

}  // namespace
}  // namespace gradmill::coordinator
