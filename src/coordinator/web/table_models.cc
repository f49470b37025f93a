#include "coordinator/web/table_models.h"

#include "coordinator/service/prediction/registered_models.h"
#include "coordinator/web/json_body.h"
#include "formats/model_file.h"

namespace gradmill::coordinator::web {

TableModel spelled(std::shared_ptr<const ServedModel> served) {
  constexpr std::uint64_t kOfNumber = 26;
  TableModel model;
  model.name_in_json = json_line(served->model);
  model.answer_bytes = (3 + served->layout.amounts) * kOfNumber;
  std::size_t longest = 0;
  for (const std::string& label : served->labels) {
    const std::size_t bytes = model.labels_in_json.emplace_back(json_line(label)).size();
    model.answer_bytes += served->layout.probabilities > 0 ? bytes + kOfNumber : 0;
    longest = std::max(longest, bytes);
  }
  model.answer_bytes += longest;
  // All probabilities are in memory until the table is written.
  model.table_answer_bytes = std::min<std::uint64_t>(
      model.answer_bytes,
      3 * kOfNumber + longest + served->layout.amounts * kOfNumber + served->layout.value_bytes());
  model.served = std::move(served);
  return model;
}

void check_answer_size(std::uint64_t row_bytes, std::size_t rows) {
  if (const std::uint64_t most = std::max<std::uint64_t>(1, kAnswerBytesMax / row_bytes);
      rows > most) {
    throw http::HttpError(413,
                          "the response would be too large; send at most " + std::to_string(most) +
                              " rows or submit a prediction job");
  }
}

std::shared_ptr<const TableModel> TableModels::known(const ServedModel* served) {
  const std::lock_guard lock(mutex_);
  return known_.find(served);
}

std::shared_ptr<const TableModel> TableModels::find(const std::string& reference,
                                                    const std::string& caller) {
  const std::shared_ptr<const ServedModel> served = predictor_.served(reference);
  if (auto model = known(served.get())) {
    return model;
  }
  const auto turn = served->has_encoder ? reading_.await_turn(caller) : nullptr;
  if (auto model = known(served.get())) {
    return model;
  }
  const auto model = std::make_shared<TableModel>(spelled(served));
  // Measured of a column with its name and its input; and the labels are there three times.
  constexpr std::uint64_t kOfFeature = 256;
  std::uint64_t bytes = kOfFeature * served->features + 3 * label_bytes(*served);
  if (served->has_encoder) {
    const Blob blob = coordinator_.results().get_blob(served->file);
    const formats::ModelFile file = formats::decode_model(*blob.bytes, reference);
    model->signature = engine::Signature::of(file, reference);
    bytes += file.metadata.contains("encoder") ? file.metadata_value("encoder").size() : 0;
  } else {
    model->signature = engine::Signature::plain(*served);
  }
  model->inputs = exchange::graph_inputs(model->signature.encoder);
  const std::lock_guard lock(mutex_);
  known_.put(served.get(), model, served->file.bytes, bytes);
  return model;
}

std::vector<std::string> TableModels::notes_on(const std::string& reference,
                                               const TableModel& model) const {
  if (reference != model.served->model || coordinator_.models().champion_of(reference) > 0) {
    return {};
  }
  return {reference + " has no champion; using its newest version"};
}

Predictions TableModels::predict(const TableModel& model,
                                 std::size_t rows,
                                 const Encode& encode,
                                 const Asker& asker) {
  check_answer_size(asker.answer_bytes, rows);
  const std::size_t row_bytes = model.served->features * sizeof(float);
  const std::size_t at_once = rows_of_part(*model.served);
  // The body, its rows as they were written, and its texts; cells, where rows start, and results.
  const std::size_t of_row = (model.signature.encoder.columns().size() + 1) * sizeof(table::Cell) +
                             2 * model.served->layout.value_bytes();
  asker.exchange.resize_reservation(3 * asker.body_bytes + rows * of_row +
                                    std::min(rows, at_once) * row_bytes);
  const PredictionCaller caller = {asker.caller, [&] { return asker.exchange.has_hung_up(); }};
  Predictions all;
  for (std::size_t first = 0; first < rows; first += at_once) {
    asker.exchange.abort_if_abandoned();
    const std::size_t count = std::min(at_once, rows - first);
    const std::vector<float> features = encode(first, count);
    const RawRows raw = {ElementType::kFloat,
                         static_cast<std::uint32_t>(count),
                         model.served->features,
                         {reinterpret_cast<const char*>(features.data()), count * row_bytes}};
    check_rows(raw);
    const Predictions part = predictor_.predict(model.served, raw, caller).rows;
    all.classes += part.classes;
    all.values += part.values;
  }
  asker.exchange.reserve_memory(rows * asker.answer_bytes);
  return all;
}

Predictions TableModels::predict(const TableModel& model,
                                 const table::CellRows& rows,
                                 const Asker& asker) {
  const table::Encoder& encoder = model.signature.encoder;
  return predict(
      model,
      rows.cells.size() / encoder.columns().size(),
      [&](std::size_t first, std::size_t count) { return encoder.encode(rows, first, count); },
      asker);
}

}  // namespace gradmill::coordinator::web
