// Uploaded tables, as the routes read them.
#include "coordinator/web/uploads.h"

#include <filesystem>
#include <utility>

#include "base/error.h"
#include "coordinator/store/support.h"
#include "coordinator/store/table_files.h"

namespace gradmill::coordinator {
namespace {

using StoreUploads = StateFolder;

TEST_F(StoreUploads, WhoHasOpenedATableReadsItAgainThoughItIsDeleted) {
  std::filesystem::create_directories(path());
  auto tables = open_table_files(path());
  const StoredTable stored = tables->add(
      "t.csv", [](const auto& write) { write("a,b\n1,x\n2,y\n"); }, [](const OpenTable&) {});
  web::Uploads uploads(std::move(tables), 1000);
  const OpenTable file = uploads.open(stored.id);
  uploads.remove(stored.id);
  for (int time = 0; time < 2; ++time) {
    EXPECT_EQ(uploads.bytes_for_turn(file), stored.bytes);
    EXPECT_EQ(uploads.read(file).rows(), 2U);
  }
}

TEST_F(StoreUploads, ATableBeyondTheLimitIsRefusedBeforeItWaitsForATurn) {
  std::filesystem::create_directories(path());
  auto tables = open_table_files(path());
  const StoredTable stored = tables->add(
      "t.csv", [](const auto& write) { write(std::string(2000, '1')); }, [](const OpenTable&) {});
  const web::Uploads uploads(std::move(tables), 1000);
  EXPECT_THROW(static_cast<void>(uploads.bytes_for_turn(uploads.open(stored.id))), Error);
}

}  // namespace
}  // namespace gradmill::coordinator
