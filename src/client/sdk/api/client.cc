#include "gradmill/client.h"

#include <sstream>
#include <utility>

#include <nlohmann/json.hpp>
#include <wire/web_types.h>

#include "api/api_access.h"
#include "api/composition.h"
#include "base/staging_directory.h"
#include "client/sdk/api/remote_job.h"
#include "client/sdk/api/session.h"
#include "client/sdk/files/download.h"
#include "client/sdk/files/input_download.h"
#include "client/sdk/files/local_file.h"
#include "client/sdk/files/upload.h"
#include "client/sdk/link/cluster_model.h"
#include "client/sdk/link/lookups.h"
#include "client/sdk/link/promotion.h"
#include "client/sdk/login/login.h"
#include "client/sdk/login/own_cluster.h"
#include "pipeline/predict/prediction_job.h"
#include "protocol/model_name.h"
#include "wire/diagnostic_convert.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill {
namespace {

template <class Struct>
std::string json_text_of(const Struct& value) {
  return wire::to_json(value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

template <class Struct>
std::string json_text_of(const std::vector<Struct>& values) {
  std::string elements;
  for (const Struct& value : values) {
    elements.append(elements.empty() ? "" : ",").append(json_text_of(value));
  }
  return '[' + elements + ']';
}

}  // namespace

std::vector<std::string> login_coordinators() {
  std::vector<std::string> addresses;
  std::istringstream list(client::chosen_login_address());
  for (std::string address; std::getline(list, address, ',');) {
    addresses.push_back(address);
  }
  return addresses;
}

std::string own_coordinator() {
  return client::find_own_cluster().value_or(client::OwnCluster()).address;
}

Client::Client(ClientOptions options) : options_(std::move(options)) {
  pipeline::register_engine();
  if (options_.coordinators.empty()) {
    options_.coordinators = login_coordinators();
  }
  if (const std::string own = options_.coordinators.empty() ? own_coordinator() : "";
      !own.empty()) {
    options_.coordinators = {own};
    options_.own_cluster_only = true;
  }
  client::check_client_options(options_);
}

Client Client::with_stop(std::stop_token stop) const {
  Client copy = *this;
  copy.stop_ = std::move(stop);
  return copy;
}

ServedPredictions Client::predict(const std::string& reference, Dataset data) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const client::ClusterModel served(
        link, client::find_served_model(link, reference), options_.nodes);
    return ServedPredictions{
        served.signature().labels,
        pipeline::predict_table(served, std::move(data), {.threads = 1, .stop = stop_}),
        served.signature().encoder.header().target_classes,
        served.signature().decision.positive_class};
  });
}

ServedPredictions Client::predict_items(const std::string& reference,
                                        std::span<const InputItem> items) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const ServedModel version = client::find_served_model(link, reference);
    const client::ClusterModel served(
        link, version, options_.nodes, model::Signature::plain(version));
    return ServedPredictions{
        served.signature().labels,
        pipeline::predict_input_items(served, items, {.threads = 1, .stop = stop_}),
        {},
        version.positive_class};
  });
}

PredictionResult Client::embed(const std::string& reference,
                               std::span<const InputItem> items) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const PredictionPlan plan =
        pipeline::embedding_plan(client::find_served_model(link, reference));
    const Predictions embeddings =
        items.empty()
            ? Predictions()
            : client::run_embedding_job(
                  link, pipeline::make_item_job(pipeline::borrow_items(items), plan), options_);
    return pipeline::to_prediction_result(embeddings.view(plan.model.layout));
  });
}

std::string Client::nodes() const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::find_nodes(link));
  });
}

std::string Client::jobs() const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::find_jobs(link, 0));
  });
}

std::string Client::job(const std::string& id) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::find_job(link, id).status);
  });
}

std::string Client::wait_for_job(const std::string& id) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::await_job_end(link, options_, id, [](const wire::JobStatus&) {}));
  });
}

void Client::cancel_job(const std::string& id) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    client::apply_job_command(link, id, wire::JobCommand::CANCEL);
  });
}

void Client::pause_job(const std::string& id) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    client::apply_job_command(link, id, wire::JobCommand::PAUSE);
  });
}

void Client::resume_job(const std::string& id) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    client::apply_job_command(link, id, wire::JobCommand::RESUME);
  });
}

void Client::annotate_job(const std::string& id,
                          const std::optional<std::string>& name,
                          const std::optional<std::vector<std::string>>& tags,
                          const std::optional<std::string>& note) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    client::annotate_job(link, id, name, tags, note);
  });
}

void Client::delete_job(const std::string& id) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    link.call(&client::Service::deleteJob, [&](auto& request) { request.job_id = id; });
  });
}

std::string Client::models(const std::string& name) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::find_models(link, name));
  });
}

std::string Client::model(const std::string& reference) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::find_model(link, reference));
  });
}

std::string Client::model_statistics(const std::string& reference) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(link.call(&client::Service::modelStatistics,
                                  [&](auto& request) { request.reference = reference; }));
  });
}

ModelInput Client::model_input(const std::string& reference) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return pipeline::input_of(client::find_served_model(link, reference).backbone);
  });
}

Model Client::load_model(const std::string& reference) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const Blob file = link.get_blob(client::find_served_model(link, reference).file);
    return pipeline::ApiAccess::make_model(file.bytes, reference);
  });
}

std::string Client::register_model(const std::string& name, const Model& trained) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const SharedBytes bytes = pipeline::ApiAccess::model_bytes(trained);
    const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
    const auto response =
        link.call_with_blob(file, &client::Service::importModel, [&](auto& request) {
          request.model = name;
          request.file = wire::to_wire(file.ref);
        });
    return version_reference(name, response.version);
  });
}

std::string Client::promote_model(const std::string& reference,
                                  const std::string& alias,
                                  const std::string& validation,
                                  bool force) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const pipeline::PromotionOptions options = {.reference = reference,
                                                .alias = alias,
                                                .force = force,
                                                .validation = validation,
                                                .run = {pipeline::thread_count({}), stop_}};
    if (!client::is_remote_input(validation)) {
      return json_text_of(client::promote(link, options, validation));
    }
    const StagingDirectory staging;
    const std::string copy = client::download_input(link, validation, staging.path()).path;
    return json_text_of(client::promote(link, options, copy));
  });
}

std::string Client::promote_model_on(const std::string& reference,
                                     const std::string& alias,
                                     std::vector<EvaluationInput> inputs) const {
  const auto read = [&](const VersionSummary& version, const model::Signature& signature) {
    const auto found = std::ranges::find(inputs, version.reference(), &EvaluationInput::name);
    if (found == inputs.end()) {
      throw Error(ErrorCode::kNotFound,
                  "there is no input for " + version.reference() + "; the alias may have moved");
    }
    return pipeline::input_to_evaluate(*found, signature, {}, stop_);
  };
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::promote(
        link, {reference, alias, false, "the data", {pipeline::thread_count({}), stop_}}, read));
  });
}

std::string Client::rollback_model(const std::string& name, const std::string& alias) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::roll_back(link, name, alias));
  });
}

void Client::set_model_alias(const std::string& reference, const std::string& alias) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    link.call(&client::Service::promoteModel, [&](auto& request) {
      request.reference = reference;
      request.alias_name = alias;
    });
  });
}

void Client::delete_model(const std::string& name, std::int64_t version) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    link.call(&client::Service::deleteModel, [&](auto& request) {
      request.model = name;
      request.version = version;
    });
  });
}

std::string Client::files(const std::string& prefix) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::list_files(link, {.prefix = prefix}));
  });
}

std::string Client::file_versions(const std::string& name) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return json_text_of(client::list_file_versions(link, name));
  });
}

std::string Client::upload_file(const std::string& path, const std::string& name) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return FileRef{name, client::upload_files(link, {{path, name}}).front().version}.text();
  });
}

std::string Client::download_data(const std::string& reference,
                                  const std::string& directory) const {
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    return client::download_input(link, reference, directory).path;
  });
}

void Client::download_file(const std::string& reference, const std::string& path) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    client::download_files(link, {{parse_file_ref(reference), path}});
  });
}

void Client::delete_file(const std::string& name) const {
  client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    if (client::delete_files(link, {&name, 1}).files == 0) {
      throw Error(ErrorCode::kNotFound, "there is no file " + quoted_name(name));
    }
  });
}

}  // namespace gradmill
