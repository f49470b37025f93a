// Every kind of corruption meets every operation and stage, and changes no job's result.
#include <cmath>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

#include "base/binary_codec.h"
#include "base/program/scoped_variable.h"
#include "corruption/corrupting_executor.h"
#include "job/assembly.h"
#include "job/ensemble/validation_task.h"
#include "job/stage.h"
#include "model/formats/shard_blob.h"
#include "model/formats/small_model.h"
#include "model/model.h"
#include "pipeline/preparer.h"
#include "pipeline/submission.h"
#include "pipeline/vision/image_decoding.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "support/paths.h"
#include "system/backbone.h"

namespace gradmill::corruption_test {
namespace {

std::string orders(int rows) {
  std::string text = "weight,distance,price,shop,late\n";
  for (int n = 0; n < rows; ++n) {
    const int shop = n * 7 % 101;
    text += fmt::format("{:.4f},{:.4f},{:.4f},s{},{}\n",
                        std::sin(n),
                        std::cos(3 * n),
                        std::sin(7 * n),
                        shop,
                        std::sin(n) + shop % 3 > 1 ? "yes" : "no");
  }
  return text;
}

/// The workflow that precedes the training of an image network, which would need PyTorch.
class ImageDecoding final : public job::Preparer {
 public:
  explicit ImageDecoding(std::shared_ptr<MemoryObjects> objects) : objects_(std::move(objects)) {}

  job::WorkflowStep advance(const JobSpecification& specification,
                            const job::DurableState& state,
                            const BlobLoader& load,
                            const std::stop_token& stop) override {
    const auto manifest = pipeline::Manifest::decode(*load(specification.source()->manifest).bytes);
    return pipeline::JobStageRunner::replay(state, load, nullptr, stop, [&](auto& runner) {
      EXPECT_FALSE(pipeline::decode_images(manifest.images, 8, runner).images.at(0).error);
      runner.step().outcome = job::Outcome{true, "succeeded", ""};
    });
  }
  std::shared_ptr<void> store(const Blob& blob) override {
    objects_->keep(blob);
    return nullptr;
  }

 private:
  const std::shared_ptr<MemoryObjects> objects_;
};

/// Runs small jobs that together have every operation and stage.
class EveryJob {
 public:
  EveryJob(const system_test::ScratchDirectory& data, CorruptingExecutor& executor)
      : data_(data), executor_(executor) {}

  void run() {
    train_on_partitions();
    predict(train_whole_fits());
    train_in_explicit_rounds();
    embed_and_decode();
  }

 private:
  /// Its weight updates are too large to travel inside a response.
  void train_on_partitions() {
    const FileContent content = store(orders(3000));
    pipeline::Resolvers resolvers = {.partition_bytes = 25'000};
    resolvers.stored_file = [&](const FileRef& file) {
      return pipeline::StoredFile{{file.name, 1}, content};
    };
    resolvers.stored_blob = executor_.loader();
    for (const char* const learners : {"mlp", "trees"}) {
      OptionValues options = {{"strategy", "rounds"}, {"members", "2"}, {"learners", learners}};
      if (learners == std::string_view("mlp")) {
        options.insert({{"hidden", "128,128"}, {"epochs", "1"}});
      }
      executor_.run(define({{"store:orders.csv"}}, options, resolvers), preparer());
    }
  }

  /// With enough validation shards, nodes select and validate the members.
  FinishedJob train_whole_fits() {
    job::Definition definition =
        define({{data_.path("training.csv")}, data_.path("validation.csv")},
               {{"search", "2"}, {"members", "2"}, {"hidden", "4"}, {"epochs", "3"}});
    const auto specification = std::make_shared<JobSpecification>(*definition.specification);
    definition.specification = specification;
    for (auto& shards = specification->training().validation;
         !job::is_costly_to_validate(definition);) {
      shards.push_back(shards.at(0));
    }
    return executor_.run(definition);
  }

  void train_in_explicit_rounds() {
    const std::string table = data_.path("training.csv");
    job::Definition definition = define({{table}},
                                        {{"rounds", "1"},
                                         {"epochs", "1"},
                                         {"optimizer", "sgd"},
                                         {"learning_rate", "0.001"},
                                         {"hidden", "512,512"}});
    JobSpecification specification = *definition.specification;
    specification.shards.resize(4, specification.shards.front());
    executor_.run(pipeline::define_planned_job(specification, executor_.loader()));
  }

  void predict(const FinishedJob& training) {
    const formats::ModelFile trained =
        job::assemble_model({"", training.definition, training.state, training.reports},
                            executor_.loader())
            .file;
    const Blob file = make_blob(formats::file_bytes(trained));
    executor_.objects()->keep(file);
    const BlobRef shard = training.definition.specification->shards.front();
    PredictionPlan plan;
    plan.batch_rows = 50;
    plan.model.model = "orders";
    plan.model.version = 1;
    plan.model.file = file.ref;
    plan.model.features = formats::view_shard(*executor_.loader()(shard).bytes).features;
    plan.model.labels = {"no", "yes"};
    plan.model.layout = model::load_served_model(file.bytes)->layout();
    executor_.run(pipeline::define_planned_job({plan, {shard}}, executor_.loader()));

    pipeline::PredictionSource source = {.destination = "s3://bucket/predictions"};
    source.input.files.training = {"orders.csv"};
    source.input.contents = {{"orders.csv", store(orders(6000))}};
    source.input.partition_bytes = 150'000;
    const pipeline::PredictionJob job = pipeline::make_partitioned_prediction_job(source, plan);
    executor_.objects()->keep(job.blobs.at(0));
    executor_.run({std::make_shared<JobSpecification>(job.specification), {}}, preparer());
  }

  void embed_and_decode() {
    const job::Definition definition =
        define({{data_.path("images")}},
               {{"backbone", data_.path("image-backbone.safetensors")}, {"preset", "fast"}});
    executor_.run(definition, preparer());
    executor_.run(definition, std::make_shared<ImageDecoding>(executor_.objects()));
  }

  FileContent store(std::string text) {
    const Blob chunk = make_blob(std::move(text));
    executor_.objects()->keep(chunk);
    return {{chunk.ref, 0, chunk.ref.bytes}};
  }

  /// Creates a training job and stores its inputs.
  job::Definition define(const pipeline::DataPaths& paths,
                         const OptionValues& options,
                         const pipeline::Resolvers& resolvers = {}) {
    const pipeline::TrainingJob job =
        pipeline::create_training_job(paths, pipeline::parse_training_options(options), resolvers);
    for (const Blob& blob : job.blobs) {
      executor_.objects()->keep(blob);
    }
    if (job.specification.source() == nullptr) {
      return pipeline::define_planned_job(job.specification, executor_.loader());
    }
    for (const BlobRef& chunk : job.specification.shards) {
      if (!resolvers.stored_file) {
        executor_.objects()->keep(job.deferred_blobs(chunk));
      }
    }
    return {std::make_shared<JobSpecification>(job.specification), {}};
  }

  std::shared_ptr<job::Preparer> preparer() {
    const auto store = [objects = executor_.objects()](const Blob& blob) {
      objects->keep(blob);
      return nullptr;
    };
    return pipeline::make_preparer({.directory = ""}, store, executor_.objects());
  }

  const system_test::ScratchDirectory& data_;
  CorruptingExecutor& executor_;
};

std::set<std::string> everything_to_cover() {
  std::set<std::string> names = {"checkpoint",
                                 "inline output",
                                 "chunked output",
                                 "inline payload",
                                 "chunked payload",
                                 "stored payload",
                                 "inline slices",
                                 "stored slices",
                                 "object in a bucket"};
  for (int n = 0; !operation_name(static_cast<Operation>(n)).empty(); ++n) {
    names.insert(operation_name(static_cast<Operation>(n)));
  }
  for (const std::string& stage : job::stage_names()) {
    names.insert("stage " + stage);
  }
  return names;
}

TEST(CorruptionSweep, NoKindChangesTheResultOfAnyOperationOrStage) {
  spdlog::set_level(spdlog::level::off);
  const program::ScopedVariable python("GRADMILL_PYTHON",
                                       build_path("bin/gradmill-python").c_str());
  const system_test::ScratchDirectory data;
  system_test::write_tiny_backbone(data);
  data.write("training.csv", orders(80));
  data.write("validation.csv", orders(10'000));

  std::set<std::string> uncovered = everything_to_cover();
  for (const bool is_direct : {false, true}) {
    SCOPED_TRACE(is_direct ? "direct transfers" : "relayed transfers");
    CorruptingExecutor clean(is_direct, false);
    CorruptingExecutor corrupting(is_direct, true);
    EveryJob(data, clean).run();
    EveryJob(data, corrupting).run();
    EXPECT_EQ(corrupting.history(), clean.history());
    const auto written = [](const CorruptingExecutor& executor) {
      return encode_binary(executor.objects()->list("s3://bucket", "").objects);
    };
    EXPECT_EQ(written(corrupting), written(clean));
    std::erase_if(uncovered, [&](const auto& name) { return corrupting.covered().contains(name); });
  }
  EXPECT_THAT(uncovered, testing::IsEmpty()) << "add a job that has these to EveryJob";
}

}  // namespace
}  // namespace gradmill::corruption_test
