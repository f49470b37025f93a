#include "pipeline/submission.h"

#include <gmock/gmock.h>

#include "pipeline/test_tables.h"
#include "protocol/specification_codec.h"

namespace gradmill::pipeline {
namespace {

/// The same table as a local file and as store:t.csv.
class CreateTrainingJob : public testing::Test {
 protected:
  static std::string csv() {
    std::string text = "size,owner,kind\n";
    for (int n = 0; n < 40; ++n) {
      text += std::to_string(std::sin(n)) + ",secret-" + std::to_string(n % 3) +
              (n % 2 == 0 ? ",elm\n" : ",ash\n");
    }
    return text;
  }

  [[nodiscard]] TrainingJob create(const DataPaths& paths,
                                   const std::map<std::string, std::string>& options) const {
    Resolvers resolvers;
    resolvers.stored_file = [this](const FileRef& file) {
      return StoredFile{{file.name, 1}, {{chunk_.ref, 0, chunk_.ref.bytes}}};
    };
    resolvers.backbone = [](const std::string& name) {
      return Backbone{make_blob(name), {.input = InputKind::kText, .embedding = 2}};
    };
    return create_training_job(paths, parse_training_options(options), resolvers);
  }

  void expect_ignored_values_stay_local(const DataPaths& paths,
                                        std::map<std::string, std::string> options) const {
    const auto sends_values = [&] {
      const TrainingJob job = create(paths, options);
      std::string sent = encode_specification(job.specification);
      for (const Blob& blob : job.blobs) {
        sent += *blob.bytes;
      }
      return sent.find("secret-") != std::string::npos;
    };
    EXPECT_TRUE(sends_values());
    options["ignore"] = "owner";
    EXPECT_FALSE(sends_values());
  }

  const table::TableFile local_{csv()};
  const Blob chunk_ = make_blob(csv());
};

TEST_F(CreateTrainingJob, OmitsIgnoredColumnsOfALocalTable) {
  expect_ignored_values_stay_local({{local_.path()}}, {});
}

TEST_F(CreateTrainingJob, OmitsIgnoredColumnsOfTablesThatNeedEmbeddings) {
  expect_ignored_values_stay_local({{local_.path()}, local_.path()},
                                   {{"backbone", "encoder"}, {"as", "size=text"}});
}

TEST_F(CreateTrainingJob, RefusesToUploadIgnoredColumnsBesideAStoredTable) {
  EXPECT_THROW(static_cast<void>(create({{"store:t.csv"}, local_.path()}, {{"ignore", "1"}})),
               Error);
}

TEST_F(CreateTrainingJob, StoredAndLocalDataGiveBitIdenticalModels) {
  const std::map<std::string, std::string> options = {
      {"members", "2"}, {"hidden", "4"}, {"epochs", "2"}};
  TrainingJob stored = create({{"store:t.csv"}}, options);
  ASSERT_NE(stored.specification.source(), nullptr);
  stored.blobs.push_back(chunk_);
  EXPECT_EQ(formats::parameters_digest(model_of(stored)),
            formats::parameters_digest(model_of(create({{local_.path()}}, options))));
}

}  // namespace
}  // namespace gradmill::pipeline
