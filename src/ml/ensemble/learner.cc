#include "ml/ensemble/learner.h"

#include <map>
#include <mutex>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/plain_text.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/kernel/kernels.h"

namespace gradmill::ml {
namespace {

struct LearnerRegistry {
  std::mutex mutex;
  std::map<std::string, LearnerFactory> factories;
  std::map<std::string, LibraryVersion> libraries;
};

LearnerRegistry& learner_registry() {
  static LearnerRegistry registry;
  return registry;
}

LearnerFactory learner_factory(const std::string& name) {
  LearnerRegistry& registry = learner_registry();
  const std::lock_guard lock(registry.mutex);
  if (!registry.factories.contains(name)) {
    throw invalid_input("unknown learner " + quoted_value(name, 100) +
                        "; run the same version of gradmill on all machines");
  }
  return registry.factories.at(name);
}

}  // namespace

void register_learner(const std::string& name, LearnerFactory factory, LibraryVersion library) {
  LearnerRegistry& registry = learner_registry();
  const std::lock_guard lock(registry.mutex);
  registry.factories[name] = factory;
  if (library != nullptr) {
    registry.libraries[name] = library;
  }
}

std::string arithmetic_id() {
  LearnerRegistry& registry = learner_registry();
  const std::lock_guard lock(registry.mutex);
  std::string id = kernel_id();
  for (const auto& [learner, library] : registry.libraries) {
    id += '+' + library();
  }
  return id;
}

nlohmann::json write_json(const LearnerPtr& learner) {
  return {{"learner", learner->name()}, {"settings", learner->settings()}};
}

void read_json(const nlohmann::json& source, LearnerPtr& learner) {
  learner = learner_factory(source.at("learner").get<std::string>())(source.at("settings"));
}

}  // namespace gradmill::ml
