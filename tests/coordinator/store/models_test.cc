// Models outlive their jobs, damage of the rows, and folders of programs that knew none.
#include <string>
#include <vector>

#include <soci/soci.h>
#include <soci/sqlite3/soci-sqlite3.h>

#include "coordinator/store/model_files.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"

namespace gradmill::coordinator {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class StoreModels : public StateFolder {
 protected:
  StoreModels() {
    commit({added("a"), registered("letters", 1), aliased("letters", 1), ended("a")});
    commit({registered("letters", 2), registered("\xC3\xA4", 1), aliased("\xC3\xA4", 1)});
    sound_ = describe(path());
  }
  std::string sound_;
};

TEST_F(StoreModels, KeepsEveryField) {
  const auto store = open_state_folder(path());
  const StoredState state = store->load();
  ASSERT_EQ(state.models.size(), 3U);
  EXPECT_EQ(state.models[0], registered("letters", 1).version);
  EXPECT_EQ(state.models[1], registered("letters", 2).version);
  ASSERT_EQ(state.aliases.size(), 2U);
  EXPECT_EQ(state.aliases[0].history, aliased("letters", 1).history);
  EXPECT_EQ(*store->model(state.models[1])->bytes, "file 2 of letters");
}

TEST_F(StoreModels, KeepsTheNameOfAJobsModel) {
  JobAdded job = added("b");
  job.model = "letters";
  commit({job});
  const StoredState state = open_state_folder(path())->load();
  EXPECT_EQ(state.jobs[0].model, "");
  EXPECT_EQ(state.jobs[1].model, "letters");
}

TEST_F(StoreModels, OutliveTheirJobAndItsGarbage) {
  commit({JobRemoved{"a"}});
  const auto store = open_state_folder(path());
  const StoredState state = store->load();
  collect(*store);
  ASSERT_EQ(state.models.size(), 3U);
  EXPECT_TRUE(store->model(state.models[0]));
}

TEST_F(StoreModels, LargeFilesOfVersionsGoOneAtATime) {
  const std::vector<std::string> before = names_in(at("models"));
  commit({registered("large", 1),
          registered("large", 2),
          registered("large", 3),
          registered("large", 4)});
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  const auto large_files = [&] {
    return std::ranges::count_if(names_in(at("models")), [&](const std::string& name) {
      return std::filesystem::file_size(at("models/" + name)) > 1U << 20U;
    });
  };
  for (const std::string& name : names_in(at("models"))) {
    if (std::ranges::count(before, name) == 0 && !name.starts_with("aliases")) {
      std::filesystem::resize_file(at("models/" + name), 100U << 20U);  // It takes no room.
    }
  }
  store->commit(std::vector<Record>{ModelRemoved{"large"}});
  EXPECT_EQ(large_files(), 3) << "others wait for the commit";
  collect(*store);
  EXPECT_EQ(large_files(), 2) << "and for each part of a collection";
  while (store->tidy()) {
  }
  EXPECT_EQ(large_files(), 0);
}

TEST_F(StoreModels, FilesOfManyVersionsGoBitByBitAndNoneComesBack) {
  constexpr std::uint32_t kVersions = 300;
  std::vector<Record> records;
  for (std::uint32_t version = 1; version <= kVersions; ++version) {
    records.emplace_back(registered("many", version));
  }
  records.emplace_back(aliased("many", 1));
  commit(records);
  for (const bool restarts : {true, false}) {
    const std::string copy = beside("copy");
    copy_folder(path(), copy);
    auto store = open_state_folder(copy);
    static_cast<void>(store->load());
    store->commit(std::vector<Record>{ModelRemoved{"many"}});
    EXPECT_GT(names_in(copy + "/models").size(), kVersions - 50) << "others wait for the commit";
    if (restarts) {
      store.reset();
      store = open_state_folder(copy);
      EXPECT_EQ(store->load().models.size(), 3U);
    }
    // The same names, whose files must stay.
    store->commit(std::vector<Record>{registered("many", 1), aliased("many", 1)});
    while (store->tidy()) {
    }
    EXPECT_EQ(names_in(copy + "/models").size(), 3U + 2U + 2U) << restarts;
    store.reset();
    EXPECT_EQ(open_state_folder(copy)->load().models.size(), 4U) << restarts;
  }
}

TEST_F(StoreModels, LeftoversAreGarbage) {
  const auto store = open_state_folder(path());
  static_cast<void>(store->load());
  put(at("models/99.gradmill.new"), "G");
  EXPECT_THAT(store->list_garbage({}).files, ElementsAre("models/99.gradmill.new"));
  EXPECT_EQ(collect(*store).bytes, 1U);
  EXPECT_THAT(store->list_garbage({}).files, IsEmpty());
}

TEST_F(StoreModels, AreMadeAnewFromTheirFiles) {
  put(at("gradmill.db"), "no database");
  {
    const auto store = open_state_folder(path());
    const StoredState state = store->load();
    EXPECT_EQ(state.models.size(), 3U);
    EXPECT_EQ(state.aliases.size(), 2U);
    store->commit(std::vector<Record>{registered("letters", 3)});
  }
  const auto store = open_state_folder(path());
  const StoredState state = store->load();
  EXPECT_THAT(state.notes, IsEmpty());
  ASSERT_EQ(state.models.size(), 4U);
  EXPECT_EQ(*store->model(state.models[3])->bytes, "file 3 of letters");
}

TEST_F(StoreModels, RowsAloneMakeTheAliasesAnew) {
  std::filesystem::remove(at("models/" + aliases_name("letters")));
  EXPECT_EQ(describe(path()), sound_);
  put(at("gradmill.db"), "no database");
  EXPECT_EQ(open_state_folder(path())->load().aliases[0].history, aliased("letters", 1).history);
}

TEST_F(StoreModels, ADamagedFileIsNeverGivenOut) {
  const std::string bytes = content(at("models/2"));
  for (std::size_t i = 0; i < bytes.size(); i += 7) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    put(at("models/2"), damaged);
    const auto store = open_state_folder(path());
    const StoredState state = store->load();
    ASSERT_EQ(state.models.size(), 3U);
    EXPECT_FALSE(store->model(state.models[0])) << i;
  }
}

TEST_F(StoreModels, AFileThatIsGoneLeavesItsVersionOut) {
  std::filesystem::remove(at("models/2"));
  put(at("models/gone"), "");
  const StoredState state = open_state_folder(path())->load();
  EXPECT_EQ(state.models.size(), 2U);
  EXPECT_THAT(state.notes,
              ElementsAre("version 1 of the model letters was skipped: its file is lost",
                          "the alias champion of the model letters pointed to version 1, which is "
                          "missing; it has no previous version"));
  EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty());
}

TEST_F(StoreModels, WithoutRowsADamagedFileIsKeptAside) {
  put(at("gradmill.db"), "no database");
  put(at("models/2"), content(at("models/2")) + "x");
  const StoredState state = open_state_folder(path())->load();
  EXPECT_EQ(state.models.size(), 2U);
  EXPECT_THAT(state.notes, Contains(HasSubstr("the model in models/2 was skipped")));
  EXPECT_THAT(names_in(at("damaged")), ElementsAre("model-2"));
}

TEST_F(StoreModels, FoldersWithoutTheirTablesOpen) {
  {
    soci::session session(soci::sqlite3, at("gradmill.db"));
    session << "DROP TABLE models";
    session << "DROP TABLE aliases";
  }
  std::filesystem::remove_all(at("models"));
  {
    const auto store = open_state_folder(path());
    const StoredState state = store->load();
    EXPECT_THAT(state.notes, IsEmpty());
    EXPECT_THAT(state.models, IsEmpty());
    EXPECT_EQ(state.jobs.size(), 1U);
    store->commit(std::vector<Record>{registered("letters", 1), aliased("letters", 1)});
  }
  EXPECT_EQ(open_state_folder(path())->load().models.size(), 1U);
}

TEST_F(StoreModels, NumbersOfJobsAndModelsAreNeverUsedTwice) {
  commit({added("b"), registered("letters", 3)});
  EXPECT_THAT(names_in(at("jobs")), ElementsAre("1-a", "5-b"));
  EXPECT_THAT(names_in(at("models")), Contains("6"));
}

}  // namespace
}  // namespace gradmill::coordinator
