#include "coordinator/store/load/alias_recovery.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include "base/plain_text.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

/// What the moves of a history lead to, from nothing.
std::map<std::string, AliasStations> replayed(const std::vector<AliasMove>& history) {
  std::map<std::string, AliasStations> all;
  for (const AliasMove& move : history) {
    if (move.change == AliasChange::kDeleted) {
      continue;
    }
    AliasStations& stations = all[move.alias];
    if (move.change == AliasChange::kRolledBack) {
      while (!stations.empty() && stations.back() != move.to) {
        stations.pop_back();
      }
    }
    if (stations.empty() && move.from > 0 && move.change != AliasChange::kRolledBack) {
      stations.push_back(move.from);  // By a move that was cut off.
    }
    std::erase(stations, move.to);
    stations.push_back(move.to);
  }
  return all;
}

/// Versions that may be the champion if no move of the history says which: it stood before all of
/// them.
std::vector<const ModelVersion*> possible_champions(const std::vector<const ModelVersion*>& all,
                                                    const std::vector<AliasMove>& history) {
  std::vector<const ModelVersion*> possible = all;
  if (!history.empty()) {
    std::erase_if(possible, [&](const ModelVersion* version) {
      return version->created_ms > history.front().time_ms;
    });
  }
  return possible.empty() ? all : possible;
}

/// The one with the lowest validation error: without force, promotions lead there.
const ModelVersion& best_of(const std::vector<const ModelVersion*>& versions) {
  const auto error = [](const ModelVersion* version) {
    return version->lineage.validation_error.value_or(std::numeric_limits<double>::infinity());
  };
  return **std::min_element(versions.begin(), versions.end(), [&](const auto* a, const auto* b) {
    return std::pair(error(a), a->version) < std::pair(error(b), b->version);
  });
}

/// Drops stations that are not there. Aliases that stood for no other are gone.
void drop_missing(const std::vector<const ModelVersion*>& versions,
                  ModelAliases& aliases,
                  std::vector<std::string>& notes) {
  std::set<std::uint32_t> present_versions;
  for (const ModelVersion* const version : versions) {
    present_versions.insert(version->version);
  }
  const auto is_missing = [&](std::uint32_t number) { return !present_versions.contains(number); };
  for (auto& [alias, stations] : aliases.stations) {
    const std::uint32_t present = stations.back();
    std::erase_if(stations, is_missing);
    if (stations.empty() || stations.back() != present) {
      notes.push_back("the alias " + alias + " of the model " + aliases.model +
                      " pointed to version " + std::to_string(present) + ", which is missing; " +
                      (stations.empty()
                           ? "it has no previous version"
                           : "it now points to version " + std::to_string(stations.back()) +
                                 ", its previous target"));
    }
  }
  std::erase_if(aliases.stations, [](const auto& one) { return one.second.empty(); });
}

}  // namespace

void mend_aliases(const std::vector<const ModelVersion*>& versions,
                  ModelAliases& aliases,
                  std::vector<std::string>& notes) {
  for (const ModelVersion* const version : versions) {
    aliases.last_version = std::max(aliases.last_version, version->version);
  }
  std::vector<const ModelVersion*> trusted = versions;
  std::erase_if(trusted, [](const ModelVersion* one) { return !one->lineage.doubt.empty(); });
  if (aliases.stations.empty()) {
    aliases.stations = replayed(aliases.history);
    // A model of doubted versions alone has no alias until somebody gives it one.
    const bool had_alias = !trusted.empty() || !aliases.stations.empty();
    if (had_alias && aliases.history.size() >= kHistoryMax) {
      notes.push_back("the history of the model " + aliases.model + " holds only the last " +
                      std::to_string(kHistoryMax) +
                      " changes, so aliases set before them are lost; run gradmill model promote " +
                      as_argument(aliases.model) + "@VERSION --alias ALIAS to recreate them");
    }
  }
  drop_missing(versions, aliases, notes);
  const std::string champion(kChampion);
  if (aliases.stations.contains(champion) || trusted.empty()) {
    return;
  }
  const std::vector<const ModelVersion*> possible = possible_champions(trusted, aliases.history);
  const std::uint32_t best = best_of(possible).version;
  aliases.stations[champion] = {best};
  if (possible.size() > 1) {
    notes.push_back("the champion alias of the model " + aliases.model +
                    " was lost and now points to version " + std::to_string(best) +
                    ", which has the lowest validation error; run gradmill model promote " +
                    as_argument(aliases.model) + "@VERSION --force to choose another version");
  }
}

}  // namespace gradmill::coordinator
