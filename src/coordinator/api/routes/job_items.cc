// Shows the images or texts of a prediction job beside their predictions.
#include <fmt/core.h>

#include "coordinator/api/routes/routes.h"
#include "model/formats/item_shard.h"
#include "model/pretrained/runtime.h"
#include "protocol/row_mark.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::coordinator::web {
namespace {

/// Random access to the input rows of a job, with one shard loaded at a time.
class JobInput {
 public:
  struct Row {
    std::string_view name;
    std::string_view bytes;
    std::uint16_t label = 0;
  };

  JobInput(Coordinator& coordinator, const std::string& id)
      : blobs_(coordinator.blobs()),
        job_(coordinator.jobs().details(id)),
        specification_(decode_specification(job_.specification)) {
    if (specification_.prediction() == nullptr || !plan().model.backbone) {
      throw invalid_input("job '" + id + "' is not a prediction job on images or texts");
    }
  }

  [[nodiscard]] const PredictionPlan& plan() const {
    return std::get<PredictionPlan>(specification_.plan);
  }
  [[nodiscard]] wire::InputKind::type kind() const {
    return wire::to_wire(plan().model.backbone.value_or(BackboneInfo())).input;
  }
  [[nodiscard]] std::int64_t submitted_ms() const { return job_.status.submitted; }

  /// Returns views that are valid until the next call. Throws Error(kNotFound).
  [[nodiscard]] Row at(std::uint64_t row) {
    if (row < first_ || row - first_ >= items_.size()) {
      load_shard_of(row);
    }
    const std::size_t n = row - first_;
    return {shard_.names.at(n), items_.at(n).bytes, shard_.labels.at(n)};
  }

 private:
  void load_shard_of(std::uint64_t row) {
    first_ = 0;
    for (std::size_t n = 0; n < job_.shard_rows.size(); ++n) {
      const auto rows = static_cast<std::uint64_t>(job_.shard_rows[n]);
      if (row < first_ + rows) {
        blob_ = blobs_.get(specification_.shards[n]);
        shard_ = formats::view_item_shard(*blob_.bytes);
        items_ = split_items(shard_.items.values);
        return;
      }
      first_ += rows;
    }
    throw Error(ErrorCode::kNotFound, fmt::format("the job has only {} rows", first_));
  }

  BlobRepository& blobs_;
  const wire::GetJobResponse job_;
  const JobSpecification specification_;
  std::uint64_t first_ = 0;  // The first row of the loaded shard.
  Blob blob_;
  formats::ItemShard shard_;
  std::vector<ItemView> items_;
};

bool is_misclassified(const PredictionPlan& plan,
                      std::size_t label,
                      const std::optional<RowPrediction>& predicted) {
  const std::size_t classes = plan.model.labels.size();
  const bool is_scored = plan.labelled && label != label_of(RowMark::kNoLabel, classes) &&
                         label != label_of(RowMark::kIncompleteNoLabel, classes);
  return is_scored && (!predicted || predicted->index != label);
}

wire::JobItem report_item(const PredictionPlan& plan,
                          const JobInput::Row& input,
                          const PredictionsView& output,
                          std::size_t position) {
  const std::vector<std::string>& labels = plan.model.labels;
  wire::JobItem item;
  item.name = input.name;
  if (plan.labelled && input.label < labels.size()) {
    item.__set_actual(labels[input.label]);
  }
  if (const std::optional<RowPrediction> predicted = output.at(position); !predicted) {
    item.__set_error(std::string(row_error_text(output.error_at(position).value())));
  } else if (!labels.empty()) {
    item.__set_label(labels.at(predicted->index));
    item.__set_probability(static_cast<double>(predicted->probability));
  }
  return item;
}

wire::JobItemPage list_job_items(Call& call, const wire::JobItemsRequest& request) {
  constexpr std::uint64_t kScannedRowsMax = 20'000;  // Bounds the time of a request.
  const std::size_t limit = limit_of(request.limit);
  const auto first = wire::unsigned_from<std::uint64_t>(request.first_row, "the first row");
  Coordinator& coordinator = call.backend.coordinator;
  JobInput input(coordinator, request.job_id);
  const PredictionPlan& plan = input.plan();
  call.exchange.reserve_memory(kCallBytesMax);
  wire::JobItemPage page;
  page.input = input.kind();
  std::uint64_t row = first;
  while (page.items.size() < limit && row - first < kScannedRowsMax) {
    const auto wanted = static_cast<std::uint32_t>(limit - page.items.size());
    const JobPredictions part = coordinator.jobs().predictions(request.job_id, row, wanted, {});
    if (part.submitted_ms != input.submitted_ms()) {
      throw Error(ErrorCode::kNotFound, "job '" + request.job_id + "' was deleted");
    }
    const PredictionsView output = part.predictions.view(plan.model.layout);
    for (std::size_t n = 0; n < part.rows; ++n, ++row) {
      const JobInput::Row given = input.at(row);
      if (!request.misclassified || is_misclassified(plan, given.label, output.at(n))) {
        page.items.push_back(report_item(plan, given, output, n));
        page.items.back().row = static_cast<std::int64_t>(row);
      }
    }
    if (part.ended) {
      return page;
    }
    if (part.rows == 0) {
      break;
    }
  }
  page.__set_next_row(static_cast<std::int64_t>(row));
  return page;
}

/// Returns the media type of a raster image by its magic number, or an empty string. Other content,
/// such as SVG, could run scripts in the web UI's origin.
std::string_view raster_type(std::string_view bytes) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kRasterTypes = {{
      {"\xFF\xD8\xFF", "image/jpeg"},
      {"\x89PNG", "image/png"},
      {"GIF8", "image/gif"},
      {"RIFF", "image/webp"},
      {"BM", "image/bmp"},
  }};
  for (const auto& [magic, type] : kRasterTypes) {
    if (bytes.starts_with(magic)) {
      return type;
    }
  }
  return {};
}

http::Response job_image(Call& call, const wire::JobImageRequest& request) {
  JobInput input(call.backend.coordinator, request.job_id);
  if (input.kind() != wire::InputKind::IMAGE) {
    throw invalid_input("job '" + request.job_id + "' has no images");
  }
  const std::string_view original =
      input.at(wire::unsigned_from<std::uint64_t>(request.row, "the row")).bytes;
  call.exchange.reserve_memory(original.size());
  std::string image = model::pretrained_runtime().empty() ? std::string(original)
                                                          : model::image_thumbnail(original);
  const std::string_view type = raster_type(image);
  if (type.empty()) {
    throw Error(ErrorCode::kNotFound, "the row has no image that can be displayed");
  }
  return {.type = type, .body = std::move(image)};
}

}  // namespace

Routes job_item_routes() {
  return {
      route("GET /api/v1/jobs/{job_id}/items",
            "jobItems",
            "List the images or texts that a job has predicted so far.",
            list_job_items),
      route(
          "GET /api/v1/jobs/{job_id}/items/{row}/image",
          "jobItems.image",
          "Get a thumbnail, or the original image if the coordinator cannot run pretrained models.",
          job_image)
          .returning({kAnyImage}),
  };
}

}  // namespace gradmill::coordinator::web
