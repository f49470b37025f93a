// The registry of models: versions, aliases and their history, as a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/core/models/model.h"
#include "coordinator/core/record.h"

namespace gradmill::coordinator {

/// Versions that one model may have, and models that there may be.
inline constexpr std::size_t kVersionsMax = 20'000;
inline constexpr std::size_t kModelsMax = 10'000;
/// Aliases that one model may have.
inline constexpr std::size_t kAliasesMax = 10'000;

/// Keeps the names straight; where bytes are kept is no matter of it. References are NAME,
/// NAME@VERSION or NAME@ALIAS; a name alone is its champion, or without one its newest version.
/// Every call may throw Error(kInvalidInput), or Error(kNotFound), with a line that names what is
/// wrong or missing; then nothing has changed. Not thread-safe. Copies share the models that
/// neither has changed, so that each change can be made on one of its own.
class ModelRegistry {
 public:
  struct Model {
    std::string name;
    std::uint32_t last = 0;  ///< Version ever given.
    std::map<std::uint32_t, std::shared_ptr<const ModelVersion>> versions;
    /// Versions by the job that registered them and by when it ended.
    std::map<std::pair<std::string, std::int64_t>, std::uint32_t> by_job;
    std::map<std::string, AliasStations> aliases;
    std::vector<AliasMove> history;
  };

  /// Takes up what was stored; of each model, the versions before the aliases, which stand for none
  /// but those.
  void restore(ModelVersion version);
  void restore(ModelAliases aliases);

  /// Gives `version` the number after the last ever given in its model. The first version of a
  /// model that has no doubt becomes its champion: then the move is returned.
  std::optional<AliasMove> add(ModelVersion& version);
  /// Throws if add() could not take another version of this model.
  void check_room(const std::string& model) const;

  /// In the order of their names.
  using Models = std::vector<std::shared_ptr<const Model>>;
  [[nodiscard]] const Models& models() const { return models_; }
  [[nodiscard]] const Model& at(const std::string& name) const;
  /// What is to be durable of a model besides its versions.
  [[nodiscard]] ModelAliases aliases(const std::string& model) const;
  [[nodiscard]] const ModelVersion& resolve(std::string_view reference) const {
    return *share(reference);
  }
  /// As resolve(), for those who keep the version.
  [[nodiscard]] std::shared_ptr<const ModelVersion> share(std::string_view reference) const;
  /// The number of the model's champion; 0 if it has none, or there is no such model.
  [[nodiscard]] std::uint32_t champion_of(const std::string& model) const;
  /// The versions whose file is `file`, at the addresses that they have in all copies of this.
  [[nodiscard]] std::vector<const ModelVersion*> with_file(const BlobRef& file) const;
  /// The version of the model that has this file; null if there is none.
  [[nodiscard]] const ModelVersion* with_file(const std::string& model, const BlobRef& file) const;
  /// The version of `model` that this job registered when it ended, if it is still there. Another
  /// job may have had the same id before.
  [[nodiscard]] std::optional<std::uint32_t> version_by(const std::string& model,
                                                        const std::string& job,
                                                        std::int64_t ended_ms) const;

  /// Points the alias at this version if the alias is new, or if the version is better on
  /// the same rows than the one it points at now, by their records or as `measured`, and by their
  /// records no worse by that one's metric; always if `force`. If it points there already, that is
  /// where the move comes from.
  AliasMove promote(std::string_view reference,
                    const std::string& alias,
                    bool force,
                    std::int64_t now_ms,
                    const std::optional<Remeasurement>& measured = {});
  /// Points the alias, which stands for `from`, at the version, among those that are still there,
  /// that it stood for before.
  AliasMove roll_back(const std::string& model,
                      const std::string& alias,
                      std::uint32_t from,
                      std::int64_t now_ms);
  /// Forgets a version that no alias stands for; the move says so.
  AliasMove remove_version(const std::string& model, std::uint32_t version, std::int64_t now_ms);
  /// Forgets the model with all of its versions.
  void remove_model(const std::string& model);

 private:
  /// Where the model of this name is, or belongs.
  [[nodiscard]] Models::const_iterator place_of(const std::string& name) const;
  /// Null if there is none.
  [[nodiscard]] const Model* find(const std::string& name) const;
  /// The model, shared with no copy; a new one if there is none.
  [[nodiscard]] Model& edit(const std::string& name);
  [[nodiscard]] static const std::shared_ptr<const ModelVersion>& version_at(
      const Model& model, const std::string& name, std::uint32_t version);
  [[nodiscard]] static std::uint32_t alias_at(const Model& model,
                                              const std::string& name,
                                              const std::string& alias);
  /// Points the alias of the move at its version, which thereby is the last that it stood for.
  static void apply(Model& model, const AliasMove& move);
  static void note(Model& model, const AliasMove& move);
  static void put(Model& model, ModelVersion version);

  Models models_;
};

}  // namespace gradmill::coordinator
