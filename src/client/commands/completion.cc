#include "client/commands/completion.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "client/request/store_path.h"
#include "client/sdk/files/catalog.h"
#include "client/sdk/link/lookups.h"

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

Values models(const program::Completion& completion, CoordinatorClient& link) {
  Values names;
  const std::size_t at = completion.typed.find('@');
  if (at == std::string::npos) {
    for (const wire::ModelSummary& model : find_models(link, "")) {
      names.push_back(model.model);
    }
    return names;
  }
  const std::string model_at = completion.typed.substr(0, at + 1);
  for (const wire::ModelSummary& version : find_models(link, completion.typed.substr(0, at))) {
    names.push_back(model_at + std::to_string(version.version));
    for (const std::string& alias : version.aliases) {
      names.push_back(model_at + alias);
    }
  }
  return names;
}

Values aliases(const program::Completion& completion, CoordinatorClient& link) {
  Values names;
  if (completion.arguments.has("<model>")) {
    const std::string& model = completion.arguments.text("<model>");
    for (const wire::ModelSummary& summary : find_models(link, model.substr(0, model.find('@')))) {
      names.insert(names.end(), summary.aliases.begin(), summary.aliases.end());
    }
  }
  return names;
}

Values nodes(const program::Completion& /*asked*/, CoordinatorClient& link) {
  Values names;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    if (!node.name.empty()) {
      names.push_back(node.name);
    }
    names.push_back(node.node);
  }
  return names;
}

Values users(const program::Completion& /*asked*/, CoordinatorClient& link) {
  Values names;
  for (const wire::User& user : link.call(&Service::listUsers).users) {
    names.push_back(user.name);
  }
  return names;
}

Values credential_names(const program::Completion& /*completion*/, CoordinatorClient& link) {
  const wire::CredentialList all = link.call(&Service::listCredentials);
  Values names;
  for (const auto* const list : {&all.tokens, &all.logins, &all.nodes}) {
    for (const wire::Credential& credential : *list) {
      names.push_back(credential.name);
    }
  }
  return names;
}

Values stored_files(const program::Completion& completion, CoordinatorClient& link) {
  const std::string scheme(is_store_path(completion.typed) ? kStoreScheme : "");
  Values names;
  for (const auto& file : list_files(link, {.prefix = completion.typed.substr(scheme.size())})) {
    names.push_back(scheme + file.name);
  }
  return names;
}

using Source = Values (*)(const program::Completion&, CoordinatorClient&);

constexpr std::array<std::pair<std::string_view, Source>, 11> kSources = {{
    {"<credential>", credential_names},
    {"<id>", jobs},
    {"<model>", models},
    {"--model", models},
    {"--alias", aliases},
    {"<name>", stored_files},
    {"<glob>", stored_files},
    {"<node>", nodes},
    {"--node", nodes},
    {"<user>", users},
    {"--user", users},
}};

Source source_of(const program::Completion& completion) {
  if (is_store_path(completion.typed)) {
    return stored_files;
  }
  for (const auto& [argument, source] : kSources) {
    if (argument == completion.argument) {
      return source;
    }
  }
  return nullptr;
}

}  // namespace

bool completion_needs_coordinator(const program::Completion& completion) {
  return source_of(completion) != nullptr && completion.arguments.has("--coordinator");
}

std::vector<std::string> fetch_completions(const program::Completion& completion,
                                           CoordinatorClient& link) {
  const Source source = source_of(completion);
  Values values = source == nullptr ? Values() : source(completion, link);
  // Other users choose these names, so none may be completed into something that is an option.
  std::erase_if(values, [](const std::string& value) { return value.starts_with('-'); });
  return values;
}

}  // namespace gradmill::client
