#include "pipeline/predict/stored_output.h"

#include <algorithm>
#include <utility>

#include "base/binary_codec.h"
#include "base/buckets.h"
#include "base/plain_text.h"
#include "base/stop.h"
#include "model/drift.h"
#include "model/formats/item_shard.h"
#include "model/input_counts.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_input.h"
#include "table/profile/table_codec.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<PredictionFile> auto& file) {
  return std::tie(file.chunks, file.is_parquet, file.errors, file.warnings);
}

namespace {

/// Reads the names of a job's images or texts in order, with one shard in memory at a time.
class ItemNameReader {
 public:
  ItemNameReader(std::span<const BlobRef> shards, BlobLoader load)
      : shards_(shards), load_(std::move(load)) {}

  [[nodiscard]] std::vector<std::string> next(std::size_t count) {
    std::vector<std::string> names;
    while (names.size() < count) {
      if (used_ == names_.size()) {
        BinaryReader::require(!shards_.empty());
        shard_ = load_(shards_.front());
        shards_ = shards_.subspan(1);
        names_ = formats::view_item_shard(*shard_.bytes).names;
        used_ = 0;
      }
      names.emplace_back(names_.at(used_++));
    }
    return names;
  }

 private:
  std::span<const BlobRef> shards_;  // Those that are not loaded yet.
  const BlobLoader load_;
  Blob shard_;
  std::vector<std::string_view> names_;
  std::size_t used_ = 0;
};

}  // namespace

std::string PredictionFile::encode() const { return encode_binary(*this); }

PredictionFile PredictionFile::decode(std::string_view bytes) {
  return decode_binary<PredictionFile>(bytes);
}

std::vector<BlobRef> write_chunks(
    const ChunkSink& keep, const std::function<void(const PredictionWriter::Sink&)>& produce) {
  std::vector<BlobRef> chunks;
  std::string chunk;
  produce([&](std::string_view bytes) {
    while (!bytes.empty()) {
      if (chunk.size() == kFileChunkBytesMax) {
        chunks.push_back(keep(std::exchange(chunk, {})));
      }
      const std::string_view fitting = bytes.substr(0, kFileChunkBytesMax - chunk.size());
      chunk += fitting;
      bytes.remove_prefix(fitting.size());
    }
  });
  if (!chunk.empty()) {
    chunks.push_back(keep(std::move(chunk)));
  }
  return chunks;
}

std::optional<OutputFormat> format_of_file(const std::string& name) {
  if (table::is_parquet_path(name)) {
    return OutputFormat::kParquet;
  }
  if (name.ends_with(".csv")) {
    return OutputFormat::kCsv;
  }
  return name.ends_with(".npy") ? std::optional(OutputFormat::kNpy) : std::nullopt;
}

std::optional<OutputFormat> format_of_output(const std::string& name) {
  return is_s3_url(name) ? format_of_file(without_final_slash(name)).value_or(OutputFormat::kCsv)
                         : format_of_file(name);
}

std::string stored_output_name(const std::string& path) {
  if (is_s3_url(path)) {
    static_cast<void>(S3Url::parse(path));
    return without_final_slash(path) + '/';
  }
  if (!path.starts_with(kStoreScheme)) {
    throw invalid_option(
        "output",
        quoted_value(path, 200) +
            " is not a stored file; write it as store:NAME or s3://BUCKET/PREFIX/");
  }
  const FileRef file = parse_file_ref(path);
  if (file.version != 0) {
    throw invalid_option(
        "output", "the store numbers new versions itself; omit @" + std::to_string(file.version));
  }
  return file.name;
}

void check_stored_output(const StoredOutput& output, const ServedModel& model) {
  if (is_s3_url(output.name)) {
    static_cast<void>(S3Url::parse(output.name));
  } else {
    check_file_name(output.name);
  }
  const std::optional<OutputFormat> format = format_of_output(output.name);
  if (!format || (format == OutputFormat::kNpy && !takes_items(model))) {
    throw invalid_option("output",
                         "a job cannot write " + quoted_value(output.name, 200) +
                             "; use .csv or .parquet, or .npy for images and texts");
  }
  if (output.top > 0 && model.layout.probabilities == 0) {
    throw invalid_option("top", "it requires a classifier that is served with all probabilities");
  }
  static_cast<void>(Threshold::parse(output.threshold, model));
}

PredictionFile write_stored_output(const JobSpecification& specification,
                                   const job::DurableState& state,
                                   const StoredOutput& output,
                                   const BlobLoader& load,
                                   const ChunkSink& keep,
                                   const std::stop_token& stop) {
  const PredictionPlan& plan = *specification.prediction();
  const ServedModel& model = plan.model;
  const auto for_each_part = [&](const std::function<void(const PredictionsView&)>& visit) {
    for (const auto& [first_row, ref] : state.outputs) {
      throw_if_stopped(stop);
      if (first_row < state.summary.rows) {
        visit(unpacked(*load(ref).bytes, model.layout));
      }
    }
  };
  std::uint64_t errors = 0;
  for_each_part([&](const PredictionsView& part) {
    for (std::size_t row = 0; row < part.rows(); ++row) {
      errors += part.error_at(row) ? 1U : 0U;
    }
  });

  OutputOptions options = {.format = format_of_output(output.name).value(),
                           .has_names = takes_items(model),
                           .top = output.top,
                           .rows = state.summary.rows,
                           .has_errors = errors > 0};
  if (plan.row_details) {
    options.details = {load(*plan.row_details).bytes, options.rows};
  }
  const auto model_file = [&] {
    return formats::decode_model(load(model.file).bytes, "the model");
  };
  if (output.interval) {
    options.intervals.emplace(model_file(), *output.interval);
  }
  const model::Signature signature = model.has_encoder
                                         ? model::Signature::of(model_file(), "the model")
                                         : model::Signature::plain(model);
  const OutputNames names(model, signature.encoder.header());
  const std::optional<Threshold> threshold = Threshold::parse(output.threshold, model);
  ItemNameReader item_names(specification.shards, load);
  PredictionFile file = {{}, options.format == OutputFormat::kParquet, errors, {}};
  file.chunks = write_chunks(keep, [&](const PredictionWriter::Sink& sink) {
    PredictionWriter writer(names, options, sink);
    InputCounts::Column predicted{};
    for_each_part([&](const PredictionsView& part) {
      model::count_predictions(signature.training.prediction, part, predicted);
      Predictions decided = copy_of(part);
      if (threshold) {
        threshold->apply(decided, model.layout);
      }
      writer.write(decided.view(model.layout),
                   item_names.next(options.has_names ? part.rows() : 0));
    });
    Diagnostics drift;
    model::add_prediction_drift_warning(signature.training, predicted, "", drift);
    file.warnings = writer.warnings(drift);
    if (errors == options.rows) {
      throw invalid_input(file.warnings.back());
    }
    writer.finish();
  });
  return file;
}

}  // namespace gradmill::pipeline
