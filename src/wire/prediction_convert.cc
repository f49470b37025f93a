#include "wire/prediction_convert.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <utility>

#include "base/checksum.h"
#include "ml/topology.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr EnumTable<gradmill::ElementType, ElementType::type, 3> kElementTypes = {
    {{gradmill::ElementType::kByte, ElementType::BYTE},
     {gradmill::ElementType::kFloat, ElementType::FLOAT},
     {gradmill::ElementType::kItem, ElementType::ITEM}}};

constexpr EnumTable<gradmill::InputKind, InputKind::type, 3> kInputKinds = {
    {{gradmill::InputKind::kImage, InputKind::IMAGE},
     {gradmill::InputKind::kText, InputKind::TEXT},
     {gradmill::InputKind::kTextTable, InputKind::TEXT_TABLE}}};

std::int64_t nanoseconds_from(std::int64_t value, const char* field) {
  if (value < 0) {
    throw invalid_input(std::string(field) + " is negative");
  }
  return value;
}

/// The counterpart of job::seal_of() for online predictions, which are no tasks.
std::int64_t seal_of_rows(const PredictRowsResponse& response) {
  return static_cast<std::int64_t>(std::rotl(checksum(response.classes), 1) ^
                                   checksum(response.values));
}

/// Encodes the fields that ServedModelResponse and PredictionPlan have in common.
template <class Message>
Message model_fields_to_wire(const ServedModel& model) {
  Message to;
  to.model = model.model;
  to.version = static_cast<std::int32_t>(model.version);
  to.file = to_wire(model.file);
  to.features = static_cast<std::int32_t>(model.features);
  to.labels = model.labels;
  to.positive_class = static_cast<std::int32_t>(model.positive_class);
  to.target_count = static_cast<std::int32_t>(model.layout.target_count);
  to.probabilities = static_cast<std::int32_t>(model.layout.probabilities);
  to.embedding = static_cast<std::int32_t>(model.layout.embedding);
  to.has_scales = model.layout.has_scales;
  if (model.backbone) {
    to.__set_backbone(to_wire(*model.backbone));
  }
  return to;
}

template <class Message>
ServedModel model_fields_from(const Message& message) {
  ServedModel to;
  to.model = message.model;
  to.version = unsigned_from<std::uint32_t>(message.version, "the version of the model");
  to.file = blob_from(message.file, "the model file");
  to.features = unsigned_from<std::uint32_t>(message.features, "the number of features");
  to.labels = message.labels;
  to.positive_class = unsigned_from<std::uint32_t>(message.positive_class, "the positive class");
  to.layout = {
      unsigned_from<std::uint32_t>(message.target_count, "the number of regression targets"),
      unsigned_from<std::uint32_t>(message.probabilities, "the number of probabilities"),
      unsigned_from<std::uint32_t>(message.embedding, "the embedding width")};
  to.layout.has_scales = message.has_scales;
  if (message.__isset.backbone) {
    to.backbone = backbone_from(message.backbone);
    to.layout.has_warnings = true;
  }
  return to;
}

}  // namespace

void fill_rows(Rows& to, std::span<const RawRows> parts) {
  std::uint32_t rows = 0;
  std::size_t bytes = 0;
  for (const RawRows& part : parts) {
    rows += part.rows;
    bytes += part.values.size();
  }
  to.elements = to_wire(parts.front().elements, kElementTypes);
  to.rows = static_cast<std::int32_t>(rows);
  to.features = static_cast<std::int32_t>(parts.front().features);
  to.__isset.uploaded = false;
  to.values.clear();
  to.values.reserve(bytes);
  for (const RawRows& part : parts) {
    to.values += part.values;
  }
}

std::optional<Blob> detach_large_values(Rows& rows) {
  if (rows.elements != ElementType::ITEM || rows.values.size() <= kCallBytesMax) {
    return std::nullopt;
  }
  Blob values = make_blob(std::exchange(rows.values, {}));
  rows.__set_uploaded(to_wire(values.ref));
  return values;
}

RawRows rows_from(const Rows& rows, const Blob& uploaded) {
  if (rows.__isset.uploaded &&
      (uploaded.bytes == nullptr || uploaded.ref != blob_from(rows.uploaded, "the rows"))) {
    throw Error(ErrorCode::kUnavailable,
                "the rows were not uploaded on this connection; try again");
  }
  const RawRows to = {
      .elements = enum_from(rows.elements, kElementTypes, "the element type of the rows"),
      .rows = unsigned_from<std::uint32_t>(rows.rows, "the number of rows"),
      .features = unsigned_from<std::uint32_t>(rows.features, "the number of features"),
      .values = rows.__isset.uploaded ? *uploaded.bytes : std::string_view(rows.values)};
  check_rows(to);
  return to;
}

PredictRowsResponse to_wire(Predictions&& predictions) {
  PredictRowsResponse to;
  to.classes = std::move(predictions.classes);
  to.values = std::move(predictions.values);
  to.compute_ns = predictions.compute_ns;
  to.seal = seal_of_rows(to);
  return to;
}

Predictions predictions_from(PredictRowsResponse&& response) {
  require_input(response.seal == seal_of_rows(response),
                "the predictions do not match their checksum");
  return {.classes = std::move(response.classes),
          .values = std::move(response.values),
          .compute_ns = nanoseconds_from(response.compute_ns, "the compute time")};
}

PredictResponse to_wire(ModelPredictions&& predictions) {
  PredictResponse to;
  to.model = std::move(predictions.model);
  to.version = static_cast<std::int32_t>(predictions.version);
  to.classes = std::move(predictions.rows.classes);
  to.values = std::move(predictions.rows.values);
  to.queue_ns = predictions.queue_ns;
  to.compute_ns = predictions.rows.compute_ns;
  to.file = to_wire(predictions.file);
  return to;
}

ModelPredictions predictions_from(PredictResponse&& response) {
  ModelPredictions to;
  to.model = std::move(response.model);
  to.version = unsigned_from<std::uint32_t>(response.version, "the version");
  to.rows.classes = std::move(response.classes);
  to.rows.values = std::move(response.values);
  to.rows.compute_ns = nanoseconds_from(response.compute_ns, "the compute time");
  to.queue_ns = nanoseconds_from(response.queue_ns, "the queue time");
  to.file = digest_or_none(response.file, "the model file");
  return to;
}

BackboneInfo to_wire(const gradmill::BackboneInfo& backbone) {
  BackboneInfo to;
  to.input = to_wire(backbone.input, kInputKinds);
  to.source = backbone.source;
  to.revision = backbone.revision;
  to.embedding = static_cast<std::int32_t>(backbone.embedding);
  return to;
}

gradmill::BackboneInfo backbone_from(const BackboneInfo& backbone) {
  return {.input = enum_from(backbone.input, kInputKinds, "the kind of input"),
          .source = backbone.source,
          .revision = backbone.revision,
          .embedding = unsigned_from<std::uint32_t>(backbone.embedding, "the embedding width")};
}

void fill_members(ModelDetails& to, std::span<const ml::MemberGroup> groups) {
  to.members = static_cast<std::int32_t>(ml::member_count(groups));
  for (const ml::MemberGroup& group : groups) {
    MemberGroup& entry = to.member_groups.emplace_back();
    entry.learner = group.learner;
    entry.topology = group.description.topology;
    entry.properties = group.description.properties;
    entry.count = static_cast<std::int32_t>(group.count);
    entry.weight = group.weight;
  }
}

ServedModelResponse to_wire(const ServedModel& model) {
  auto to = model_fields_to_wire<ServedModelResponse>(model);
  to.has_encoder = model.has_encoder;
  return to;
}

ServedModel served_model_from(ServedModelResponse&& response) {
  ServedModel to = model_fields_from(response);
  to.has_encoder = response.has_encoder;
  check_served_model(to);
  return to;
}

std::optional<std::string> version_meant_by(const std::string& reference,
                                            const GetJobResponse& job) {
  const PredictionStatus& used = job.status.prediction;
  if (used.version <= 0 || job.model != reference) {
    return std::nullopt;
  }
  return version_reference(used.model, static_cast<std::uint32_t>(used.version));
}

std::uint32_t rows_max_from(std::int32_t rows_max) {
  const auto rows = unsigned_from<std::uint32_t>(rows_max, "the number of rows");
  if (rows == 0) {
    throw invalid_input("at least one row must be requested");
  }
  return std::min(rows, kPredictionRowsMax);
}

JobPredictionsResponse to_wire(JobPredictions&& predictions) {
  JobPredictionsResponse to;
  to.first_row = static_cast<std::int64_t>(predictions.first_row);
  to.rows = static_cast<std::int32_t>(predictions.rows);
  to.classes = std::move(predictions.predictions.classes);
  to.values = std::move(predictions.predictions.values);
  to.names = std::move(predictions.names);
  to.ended = predictions.ended;
  to.submitted = predictions.submitted_ms;
  return to;
}

JobPredictions job_predictions_from(JobPredictionsResponse&& response,
                                    const JobPredictionsRequest& request,
                                    const gradmill::ServedModel& model) {
  if (response.first_row != request.first_row) {
    throw invalid_input("the predictions are not for the requested rows");
  }
  if (response.rows < 0 || response.rows > request.rows_max) {
    throw invalid_input("the number of rows is out of range");
  }
  if (!response.names.empty() && std::cmp_not_equal(response.names.size(), response.rows)) {
    throw invalid_input("the number of names does not match the number of rows");
  }
  JobPredictions to;
  to.first_row = unsigned_from<std::uint64_t>(response.first_row, "the first row");
  to.rows = static_cast<std::uint32_t>(response.rows);
  to.predictions.classes = std::move(response.classes);
  to.predictions.values = std::move(response.values);
  to.names = std::move(response.names);
  to.ended = response.ended;
  to.submitted_ms = time_from(response.submitted, "the submission time");
  check_predictions(to.predictions.view(model.layout), to.rows, model);
  return to;
}

}  // namespace gradmill::wire
