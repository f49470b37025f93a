#include "serving/model_server/model_source.h"

#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "model/formats/small_model.h"
#include "table/table_file.h"

namespace gradmill::model_server {
namespace {

TEST(WatchedModelFile, IsReportedOncePerChange) {
  const table::TableFile file(formats::file_bytes(formats::float_model()));
  const ModelSource source = watch_model_file(file.path());
  EXPECT_EQ(source().value().origin, file.path());
  EXPECT_FALSE(source().has_value());

  write_file_durably(file.path(), std::array{std::string_view("not a model")});
  EXPECT_THROW(static_cast<void>(source()), Error);
  EXPECT_FALSE(source().has_value());

  const std::string replacement = formats::file_bytes(formats::double_model());
  write_file_durably(file.path(), std::array{std::string_view(replacement)});
  EXPECT_EQ(formats::file_bytes(source().value().file), replacement);
}

}  // namespace
}  // namespace gradmill::model_server
