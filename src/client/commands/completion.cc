#include "client/commands/completion.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "client/link/lookups.h"

namespace gradmill::client {
namespace {

using Values = std::vector<std::string>;

constexpr std::uint32_t kJobs = 50;

Values jobs(const program::Completion& /*asked*/, CoordinatorClient& link) {
  Values ids;
  for (const wire::JobSummary& job : find_jobs(link, kJobs)) {
    ids.push_back(job.job_id);
  }
  return ids;
}

Values models(const program::Completion& asked, CoordinatorClient& link) {
  Values names;
  const std::size_t at = asked.beginning.find('@');
  if (at == std::string::npos) {
    for (const wire::ModelSummary& model : find_models(link, "")) {
      names.push_back(model.model);
    }
    return names;
  }
  const std::string model_at = asked.beginning.substr(0, at + 1);
  for (const wire::ModelSummary& version : find_models(link, asked.beginning.substr(0, at))) {
    names.push_back(model_at + std::to_string(version.version));
    for (const std::string& alias : version.aliases) {
      names.push_back(model_at + alias);
    }
  }
  return names;
}

Values aliases(const program::Completion& asked, CoordinatorClient& link) {
  Values names;
  if (asked.arguments.has("<model>")) {
    const std::string& model = asked.arguments.text("<model>");
    for (const wire::ModelSummary& one : find_models(link, model.substr(0, model.find('@')))) {
      names.insert(names.end(), one.aliases.begin(), one.aliases.end());
    }
  }
  return names;
}

Values nodes(const program::Completion& /*asked*/, CoordinatorClient& link) {
  Values addresses;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    addresses.push_back(node.node);
  }
  return addresses;
}

Values users(const program::Completion& /*asked*/, CoordinatorClient& link) {
  Values names;
  for (const wire::User& user : link.call(&Service::listUsers).users) {
    names.push_back(user.name);
  }
  return names;
}

using Source = Values (*)(const program::Completion&, CoordinatorClient&);

constexpr std::array<std::pair<std::string_view, Source>, 6> kSources = {{
    {"<id>", jobs},
    {"<model>", models},
    {"--model", models},
    {"--alias", aliases},
    {"<node>", nodes},
    {"<user>", users},
}};

Source source_of(const program::Completion& asked) {
  for (const auto& [wanted, source] : kSources) {
    if (wanted == asked.wanted) {
      return source;
    }
  }
  return nullptr;
}

}  // namespace

bool is_known_to_coordinator(const program::Completion& asked) {
  return source_of(asked) != nullptr && asked.arguments.has("--coordinator");
}

std::vector<std::string> known_values(const program::Completion& asked, CoordinatorClient& link) {
  const Source source = source_of(asked);
  Values values = source == nullptr ? Values() : source(asked, link);
  // Names of others must not become options.
  std::erase_if(values, [](const std::string& value) { return value.starts_with('-'); });
  return values;
}

}  // namespace gradmill::client
