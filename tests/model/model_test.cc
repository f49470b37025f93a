#include "model/model.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "model/formats/small_model.h"

namespace gradmill::model {
namespace {

/// The same rows, spanning several chunks, in each batch format.
class ModelBatches : public testing::Test {
 protected:
  static constexpr std::uint32_t kRows = 5000;

  ModelBatches() {
    table_.columns.resize(3);
    for (std::size_t n = 0; n < std::size_t{3} * kRows; ++n) {
      bytes_ += static_cast<char>(n * n % 7);
      records_.cells.push_back(table::Cell::of_number(bytes_.back()));
      table_.columns[n % 3].cells.push_back(records_.cells.back());
    }
    model_->signature().prepare_table(table_, "table");
  }
  [[nodiscard]] RawRows raw() const { return {ElementType::kByte, kRows, 3, bytes_}; }

  const std::shared_ptr<const Model> model_ =
      load_model(formats::float_model(), "m", Probabilities::kAsServed);
  const Rows rows_ = rows_from(0, kRows);
  std::string bytes_;
  table::CellRows records_;
  table::Table table_;
};

TEST_F(ModelBatches, GiveTheSamePredictionsInEveryFormat) {
  const std::string expected = packed(model_->predict(raw(), {}));
  ASSERT_EQ(expected.size(), kRows * model_->layout().row_bytes());
  EXPECT_TRUE(packed(model_->predict(TableRows{&table_, rows_}, {.threads = 2})) == expected);
  EXPECT_TRUE(packed(model_->predict(RecordRows{&records_, kRows}, {})) == expected);
  EXPECT_EQ(packed(model_->predict(TableRows{&table_}, {})), "");
}

TEST_F(ModelBatches, ReportErrorsOnlyForIncompleteRows) {
  const Rows incomplete = {0, 1024, kRows - 1};
  for (const Batch& batch : {Batch(TableRows{&table_, rows_, incomplete}),
                             Batch(RecordRows{&records_, kRows, incomplete})}) {
    const Predictions predictions = model_->predict(batch, {});
    Rows failed = rows_;
    std::erase_if(failed,
                  [&](std::uint32_t row) { return predictions.view({}).at(row).has_value(); });
    EXPECT_EQ(failed, incomplete);
  }
}

TEST_F(ModelBatches, HaveTheServedTopClassAmongAllProbabilities) {
  const auto full = load_model(formats::float_model(), "m", Probabilities::kAll);
  ASSERT_EQ(full->layout().probabilities, 4U);
  const Predictions all = full->predict(raw(), {});
  const Predictions top = model_->predict(raw(), {});
  EXPECT_TRUE(all.classes == top.classes);
  for (const std::uint32_t row : rows_) {
    ASSERT_EQ(all.view(full->layout()).at(row)->probability, top.view({}).at(row)->probability);
  }
}

TEST_F(ModelBatches, FailOnAWrongWidthOrAStopRequest) {
  const RawRows narrow = {ElementType::kByte, 1, 2, "ab"};
  EXPECT_THROW(static_cast<void>(model_->predict(narrow, {})), Error);
  std::stop_source stop;
  stop.request_stop();
  EXPECT_THROW(static_cast<void>(model_->predict(raw(), {2, stop.get_token()})), Error);
}

}  // namespace
}  // namespace gradmill::model
