// Whatever was done to the registry, and however long ago: after a restart it says and does the
// same.
#include <cstdint>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "coordinator/core/models/model_registry.h"
#include "coordinator/store/json/model_texts.h"
#include "coordinator/store/state_folder_store.h"
#include "coordinator/store/support.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

ModelRegistry registry_of(const StoredState& state) {
  ModelRegistry registry;
  for (const ModelVersion& version : state.models) {
    registry.restore(version);
  }
  for (const ModelAliases& aliases : state.aliases) {
    registry.restore(aliases);
  }
  return registry;
}

/// Versions that rollbacks lead to, one after the other.
std::string ways_back(ModelRegistry registry, const std::string& model, const std::string& alias) {
  std::uint32_t version = registry.at(model).aliases.at(alias).back();
  std::string text = " " + std::to_string(version);
  while (!error_of([&] { version = registry.roll_back(model, alias, version, 0).to; })) {
    text += " " + std::to_string(version);
  }
  return text;
}

/// All that can be seen of the registry, what would come next among it.
std::string visible(const ModelRegistry& registry) {
  std::ostringstream text;
  for (const auto& shared : registry.models()) {
    const ModelRegistry::Model& model = *shared;
    const std::string& name = model.name;
    text << name << "\n";
    for (const auto& [number, version] : model.versions) {
      text << coordinator::text_of(NumberedModel{0, *version}) << "\n";
      text << registry.version_by(name, version->lineage.job, version->created_ms).value_or(0)
           << "\n";
    }
    for (const auto& [alias, stations] : model.aliases) {
      text << alias << ways_back(registry, name, alias) << "\n";
    }
    for (const AliasMove& move : model.history) {
      text << move.time_ms << move.alias << move.from << move.change_name() << move.to << "\n";
    }
    ModelRegistry next = registry;
    ModelVersion version = registry.resolve(name);
    next.add(version);
    text << "next " << version.version << "\n";
  }
  return text.str();
}

/// Random commands, of which each may be refused.
class Commands {
 public:
  explicit Commands(std::uint32_t seed) : dice_(seed) {}

  /// Runs one, and adds what is to be durable of it.
  void run(ModelRegistry& registry, std::vector<Record>& records) {
    const std::string model = below(4) == 0 ? "rare" : "busy";
    const std::string reference = version_reference(model, 1 + below(last_));
    const std::string alias = below(200) == 0 ? "champion" : "alias-" + std::to_string(below(5));
    ++now_ms_;
    static_cast<void>(error_of([&] {
      switch (below(10)) {
        case 0:
        case 1:
          add(registry, model, records);
          break;
        case 2:
          registry.remove_version(model, registry.resolve(reference).version, now_ms_);
          records.emplace_back(ModelRemoved{model, parse_model_reference(reference).version});
          break;
        case 3:
          registry.roll_back(model, alias, registry.resolve(model + "@" + alias).version, now_ms_);
          break;
        case 4:
          if (below(300) == 0) {
            registry.remove_model(model);
            records.emplace_back(ModelRemoved{model});
            return;
          }
          [[fallthrough]];
        default:
          registry.promote(reference, alias, below(2) == 0, now_ms_);
      }
      records.emplace_back(registry.aliases(model));
    }));
  }

 private:
  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(dice_()) % end; }

  void add(ModelRegistry& registry, const std::string& model, std::vector<Record>& records) {
    ModelAdded added = registered(model, ++last_);
    added.version.lineage.job = "job-" + std::to_string(below(20));
    added.version.lineage.validation_error = below(100) / 100.0;
    added.version.created_ms = now_ms_;
    registry.add(added.version);
    records.emplace_back(std::move(added));
  }

  std::mt19937 dice_;
  std::uint32_t last_ = 1;  // Of all files.
  std::int64_t now_ms_ = 1'000'000;
};

class RegistryHistory : public StateFolder {
 protected:
  /// Of each model, what an earlier program wrote: the history alone.
  void keep_the_history_alone(const std::vector<ModelAdded>& versions,
                              std::vector<AliasMove> history) {
    std::vector<Record> records(versions.begin(), versions.end());
    records.emplace_back(ModelAliases{"letters", 505, std::move(history)});
    commit(records);
  }

  static ModelAdded version(std::uint32_t number, double error, std::int64_t created_ms) {
    ModelAdded added = registered("letters", number);
    added.version.lineage.validation_error = error;
    added.version.created_ms = created_ms;
    return added;
  }
};

TEST_F(RegistryHistory, SurvivesRestartsAndTheLossOfTheDatabase) {
  bool was_cut = false;
  for (std::uint32_t seed = 1; seed <= 2; seed += sweep_stride()) {
    std::filesystem::remove_all(path());
    Commands commands(seed);
    ModelRegistry registry;
    for (int life = 0; life < 6; ++life) {
      {
        const auto store = open_state_folder(path());
        const StoredState state = store->load();
        registry = registry_of(state);
        for (int batch = 0; batch < 20; ++batch) {
          std::vector<Record> records;
          for (int command = 0; command < 50; ++command) {
            commands.run(registry, records);
          }
          store->commit(records);
        }
      }
      for (const auto& model : registry.models()) {
        was_cut |= model->history.size() == kHistoryMax;
      }
      const std::string before = visible(registry);
      ASSERT_EQ(visible(registry_of(open_state_folder(path())->load())), before) << seed;
      put(at("gradmill.db"), "no database");
      ASSERT_EQ(visible(registry_of(open_state_folder(path())->load())), before) << seed;
    }
  }
  EXPECT_TRUE(was_cut) << "no history was long enough";
}

TEST_F(RegistryHistory, OfAnEarlierProgramSaysWhatTheAliasesStandFor) {
  keep_the_history_alone({version(1, 0.9, 1), version(2, 0.1, 2), version(3, 0.5, 3)},
                         {{1, "champion", 0, 1, AliasChange::kRegistered},
                          {4, "champion", 1, 3, AliasChange::kPromoted},
                          {5, "champion", 3, 2, AliasChange::kPromoted},
                          {6, "champion", 2, 3, AliasChange::kRolledBack},
                          {7, "canary", 0, 2, AliasChange::kPromoted}});
  const StoredState state = open_state_folder(path())->load();
  EXPECT_THAT(state.notes, IsEmpty());
  ASSERT_EQ(state.aliases.size(), 1U);
  EXPECT_THAT(state.aliases[0].stations,
              ElementsAre(std::pair("canary", AliasStations{2}),
                          std::pair("champion", AliasStations{1, 3})));
}

TEST_F(RegistryHistory, ThatWasCutLeavesTheBestOfThoseThatMayBeTheChampion) {
  const std::vector<AliasMove> moves(kHistoryMax,
                                     {50, "candidate", 503, 504, AliasChange::kForced});
  keep_the_history_alone({version(1, 0.97, 1), version(2, 0.1, 2), version(504, 0.05, 51)}, moves);
  const auto stations_of_champion = [&](const StoredState& state) {
    return state.aliases.at(0).stations.at("champion");
  };
  {
    const StoredState state = open_state_folder(path())->load();
    EXPECT_THAT(stations_of_champion(state), ElementsAre(2)) << "504 came later";
    EXPECT_THAT(state.notes,
                ElementsAre(HasSubstr("aliases set before them are lost"),
                            AllOf(HasSubstr("champion alias of the model letters was lost"),
                                  HasSubstr("now points to version 2"))));
  }
  const StoredState state = open_state_folder(path())->load();
  EXPECT_THAT(stations_of_champion(state), ElementsAre(2));
  EXPECT_THAT(state.notes, IsEmpty()) << "it is known again";
}

TEST_F(RegistryHistory, ThatWasCutLosesNothingOfAModelThatHadNoAlias) {
  ModelAdded doubted = version(1, 0.97, 1);
  doubted.version.lineage.doubt = "no better than guessing";
  keep_the_history_alone(
      {doubted}, std::vector<AliasMove>(kHistoryMax, {50, "", 2, 0, AliasChange::kDeleted}));
  EXPECT_THAT(open_state_folder(path())->load().notes, IsEmpty());
}

TEST_F(RegistryHistory, ThatWasCutStillSaysWhereAnAliasCameFrom) {
  std::vector<AliasMove> moves(kHistoryMax, {50, "candidate", 3, 2, AliasChange::kForced});
  moves.back() = {51, "champion", 1, 3, AliasChange::kPromoted};
  keep_the_history_alone({version(1, 0.9, 1), version(2, 0.1, 2), version(3, 0.5, 3)}, moves);
  EXPECT_THAT(open_state_folder(path())->load().aliases.at(0).stations,
              ElementsAre(std::pair("candidate", AliasStations{3, 2}),
                          std::pair("champion", AliasStations{1, 3})));
}

TEST_F(RegistryHistory, TellsOfAnAliasWhoseVersionIsLost) {
  commit({version(1, 0.2, 1),
          version(2, 0.1, 2),
          ModelAliases{"letters", 2, {}, {{"champion", {1, 2}}, {"canary", {2}}}}});
  std::filesystem::remove(at("models/2"));
  put(at("models/gone"), "");
  const StoredState state = open_state_folder(path())->load();
  EXPECT_THAT(state.aliases.at(0).stations, ElementsAre(std::pair("champion", AliasStations{1})));
  EXPECT_THAT(state.notes,
              AllOf(Contains("the alias champion of the model letters pointed to version 2, which "
                             "is missing; it now points to version 1, its previous target"),
                    Contains("the alias canary of the model letters pointed to version 2, which is "
                             "missing; it has no previous version")));
}

}  // namespace
}  // namespace gradmill::coordinator
