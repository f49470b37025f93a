// Uploaded tables, as the routes read them.
#include "coordinator/web/uploads.h"

#include <filesystem>
#include <utility>

#include "base/error.h"
#include "coordinator/store/account_files.h"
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

TEST_F(StoreUploads, NeitherTablesNorUsersGoToAFolderThatHasTakenThePlaceOfOurs) {
  const auto add_to = [](TableStore& tables, const std::string& name) {
    return tables.add(
        name, [](const auto& write) { write("1,2\n"); }, [](const OpenTable&) {});
  };
  const auto store = open_state_folder(path());
  const auto tables = open_table_files(path());
  const auto accounts = open_account_file(path());
  const auto audit = open_audit_files(path());
  accounts->save("ours");
  std::filesystem::remove_all(path());
  const auto successor = open_state_folder(path());
  open_account_file(path())->save("theirs");
  const StoredTable theirs = add_to(*open_table_files(path()), "theirs.csv");

  EXPECT_THROW(accounts->save("ours again"), Error);
  EXPECT_THROW(audit->append("{}"), Error);
  EXPECT_THROW(add_to(*tables, "ours.csv"), Error);
  EXPECT_THROW(tables->remove(theirs.id), Error);
  EXPECT_EQ(open_account_file(path())->load(), "theirs");
  EXPECT_EQ(open_table_files(path())->list().size(), 1U);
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
