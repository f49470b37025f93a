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

#include "coordinator/scheduler/registry/model.h"

namespace gradmill::coordinator {

/// The limits on versions per model, and on models.
inline constexpr std::size_t kVersionsMax = 20'000;
inline constexpr std::size_t kModelsMax = 10'000;
/// The limit on aliases per model.
inline constexpr std::size_t kAliasesMax = 10'000;

/// Maps references to versions; it does not store model files. References are NAME,
/// NAME@VERSION or NAME@ALIAS; a bare name means the champion, and nothing if there is none.
/// Every call may throw Error(kInvalidInput) or Error(kNotFound), and then changes nothing. Not
/// thread-safe. Models are copy-on-write, so a transaction can cheaply work on its own copy.
class ModelRegistry {
 public:
  struct Model {
    std::string name;
    std::uint32_t last = 0;  ///< The highest version number ever assigned.
    std::map<std::uint32_t, std::shared_ptr<const ModelVersion>> versions;
    /// Versions by the job that registered them and by when it ended.
    std::map<std::pair<std::string, std::int64_t>, std::uint32_t> by_job;
    std::map<std::string, AliasStations> aliases;
    std::vector<AliasMove> history;
  };

  /// Loads stored state. A model's versions must be restored before its aliases.
  void restore(ModelVersion version);
  void restore(ModelAliases aliases);

  /// Registers `version` and assigns its number. A model's first version without a quality warning
  /// becomes the champion, in which case the alias change is returned.
  std::optional<AliasMove> add(ModelVersion& version);
  /// Throws if add() would exceed a limit.
  void check_limits(const std::string& model) const;

  /// In the order of their names.
  using Models = std::vector<std::shared_ptr<const Model>>;
  [[nodiscard]] const Models& models() const { return models_; }
  [[nodiscard]] const Model& at(const std::string& name) const;
  /// Returns the record that stores a model's aliases and history.
  [[nodiscard]] ModelAliases aliases(const std::string& model) const;
  [[nodiscard]] const ModelVersion& resolve(std::string_view reference) const {
    return *share(reference);
  }
  /// Like resolve(), but shares ownership.
  [[nodiscard]] std::shared_ptr<const ModelVersion> share(std::string_view reference) const;
  /// The number of the model's champion; 0 if it has none, or there is no such model.
  [[nodiscard]] std::uint32_t champion_of(const std::string& model) const;
  /// Returns the model's champion or else its newest version, or null if there is no such model.
  [[nodiscard]] const ModelVersion* representative(const std::string& model) const;
  /// Returns the names of models, in order.
  [[nodiscard]] std::vector<std::string> names_starting_with(const std::string& prefix) const;
  /// Returns the versions with this file. Copies of the registry return the same pointers.
  [[nodiscard]] std::vector<const ModelVersion*> with_file(const BlobRef& file) const;
  /// The version of the model that has this file; null if there is none.
  [[nodiscard]] const ModelVersion* with_file(const std::string& model, const BlobRef& file) const;
  /// The version of `model` that this job registered when it ended, if it is still there. Another
  /// job may have had the same id before.
  [[nodiscard]] std::optional<std::uint32_t> version_by(const std::string& model,
                                                        const std::string& job,
                                                        std::int64_t ended_ms) const;

  /// Points an alias to a version. If `incumbent` is set, the alias must still point to that
  /// version, or be new if it is 0. `force` records that the caller skipped
  /// pipeline::check_promotion(). If the alias already points to the version, the result has `from`
  /// equal to `to`.
  AliasMove promote(std::string_view reference,
                    const std::string& alias,
                    bool force,
                    std::int64_t now_ms,
                    std::optional<std::uint32_t> incumbent = {});
  /// Moves an alias from version `from` back to its latest previous version that still exists.
  AliasMove roll_back(const std::string& model,
                      const std::string& alias,
                      std::uint32_t from,
                      std::int64_t now_ms);
  /// Returns the versions that have no alias and are not among the newest `keep` of their model.
  [[nodiscard]] std::vector<ModelRemoved> old_versions(std::uint32_t keep) const;
  /// Removes a version that has no alias, and returns the history entry.
  AliasMove remove_version(const std::string& model, std::uint32_t version, std::int64_t now_ms);
  /// Removes the model and all of its versions. A later model of this name continues its version
  /// numbers; the result is the record that stores the last number.
  ModelAliases remove_model(const std::string& model);

 private:
  /// Returns the position of the model, or its insertion point.
  [[nodiscard]] Models::const_iterator position_of(const std::string& name) const;
  /// Null if there is none.
  [[nodiscard]] const Model* find(const std::string& name) const;
  /// Returns an unshared model for modification, creating it if necessary.
  [[nodiscard]] Model& edit(const std::string& name);
  [[nodiscard]] static const std::shared_ptr<const ModelVersion>& version_at(
      const Model& model, const std::string& name, std::uint32_t version);
  [[nodiscard]] static std::uint32_t alias_at(const Model& model,
                                              const std::string& name,
                                              const std::string& alias);
  /// Moves the version to the top of the alias's rollback stack and records the change.
  static void apply(Model& model, const AliasMove& move);
  static void add_to_history(Model& model, const AliasMove& move);
  static void put(Model& model, ModelVersion version);

  Models models_;
  /// The last version number of each deleted model. Copy-on-write.
  using LastVersions = std::map<std::string, std::uint32_t>;
  std::shared_ptr<LastVersions> deleted_ = std::make_shared<LastVersions>();
};

}  // namespace gradmill::coordinator
