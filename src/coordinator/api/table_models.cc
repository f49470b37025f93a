#include "coordinator/api/table_models.h"

#include <fmt/core.h>

#include "net/http/message.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::uint64_t kJsonNumberBytesMax = 26;

}  // namespace

TableModel describe_outputs(std::shared_ptr<const ServedModel> served,
                            const table::Header& header) {
  TableModel model;
  model.outputs = {*served, header};
  model.json_row_bytes =
      (3 + served->layout.target_count + served->layout.embedding) * kJsonNumberBytesMax;
  std::size_t longest = 0;
  for (const std::string& label : model.outputs.labels_in_json) {
    const std::size_t bytes = label.size();
    model.json_row_bytes += served->layout.probabilities > 0 ? bytes + kJsonNumberBytesMax : 0;
    longest = std::max(longest, bytes);
  }
  // A multi-label prediction has a label and a separator per target.
  const std::size_t label_bytes = longest + (longest + 2) * served->layout.target_count;
  model.json_row_bytes += label_bytes;
  // All probabilities are in memory until the table is written.
  model.csv_row_bytes = std::min<std::uint64_t>(
      model.json_row_bytes,
      3 * kJsonNumberBytesMax + label_bytes + served->layout.target_count * kJsonNumberBytesMax +
          served->layout.value_bytes());
  model.served = std::move(served);
  return model;
}

TableModel with_intervals(TableModel model, evaluation::PredictionIntervals intervals) {
  const std::uint64_t bytes = kJsonNumberBytesMax * 2 * (1 + model.served->layout.target_count);
  model.json_row_bytes += bytes;
  model.csv_row_bytes += bytes;
  model.intervals = std::move(intervals);
  return model;
}

void check_response_size(std::uint64_t row_bytes, std::size_t rows) {
  if (const std::uint64_t most = std::max<std::uint64_t>(1, kResponseBytesMax / row_bytes);
      rows > most) {
    throw http::HttpError(
        413,
        fmt::format(
            "the response would be too large; send at most {} rows or submit a prediction job",
            most));
  }
}

std::shared_ptr<const TableModel> TableModels::find(const std::string& reference) {
  const std::shared_ptr<const ServedModel> served = predictor_.served(reference);
  if (auto cached = cache_.find(served.get())) {
    return cached;
  }
  const std::shared_ptr<const model::Signature> signature = predictor_.signature(*served);
  auto model = std::make_shared<TableModel>(describe_outputs(served, signature->encoder.header()));
  model->signature = signature;
  if (!model->signature->encoder.columns().empty()) {
    model->inputs = exchange::graph_inputs(model->signature->encoder);
  }
  if (served->backbone) {
    ItemColumns& columns = model->item_columns;
    columns = {model->signature->text_columns, served->backbone->input == InputKind::kImage};
    if (columns.names.empty()) {
      columns.names.emplace_back(columns.holds_images ? "image" : "text");
    }
  }
  cache_.put(served.get(), model, 3 * metadata_bytes(*served));
  return model;
}

Diagnostics TableModels::warnings_on(const std::string& reference, const TableModel& model) const {
  if (reference != model.served->model || coordinator_.models().champion_of(reference) > 0) {
    return {};
  }
  return {
      {.code = "no_champion", .message = reference + " has no champion; using its newest version"}};
}

}  // namespace gradmill::coordinator::web
