// Binds gradmill::Client.
#include "gradmill/client.h"

#include <string>
#include <utility>

#include <nanobind/stl/array.h>
#include <nanobind/stl/chrono.h>
#include <nanobind/stl/function.h>
#include <nanobind/stl/optional.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/vector.h>

#include "bindings.h"
#include "interruptible.h"

namespace gradmill::python {
namespace {

/// Wraps a method so that it releases the GIL and responds to Ctrl-C.
template <class Result, class... Arguments>
auto remote_call(Result (Client::*method)(Arguments...) const) {
  return [method](const Client& client, Arguments... arguments) -> Result {
    return run_interruptible([&](const std::stop_token& stop) {
      return (client.with_stop(stop).*method)(std::forward<Arguments>(arguments)...);
    });
  };
}

template <auto Method>
auto remote_item_call(const Client& client,
                      const std::string& reference,
                      const std::vector<InputItem>& items) {
  return remote_call(Method)(client, reference, items);
}

TrainResult train_remotely(const Client& client,
                           Dataset& data,
                           TrainOptions options,
                           const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return client.with_stop(stop).train(std::move(data), tracked);
  });
}

TrainResult train_files_remotely(const Client& client,
                                 const std::string& path,
                                 const std::string& validation,
                                 TrainOptions options,
                                 const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return client.with_stop(stop).train_on_files(path, validation, tracked);
  });
}

TrainResult train_images_remotely(const Client& client,
                                  const std::vector<InputItem>& images,
                                  TrainOptions options,
                                  const ProgressCallback& on_progress) {
  return run_training(std::move(options), on_progress, [&](const auto& tracked, const auto& stop) {
    return client.with_stop(stop).train_images(images, tracked);
  });
}

void bind_options_and_results(nb::module_& module) {
  nb::class_<ClientOptions>(module, "ClientOptions")
      .def(nb::init<>())
      .def_rw("coordinators", &ClientOptions::coordinators)
      .def_rw("own_cluster_only", &ClientOptions::own_cluster_only)
      .def_rw("tls_cert", &ClientOptions::tls_cert)
      .def_rw("tls_key", &ClientOptions::tls_key)
      .def_rw("tls_ca", &ClientOptions::tls_ca)
      .def_rw("tls_coordinators", &ClientOptions::tls_coordinators)
      .def_rw("reconnect_timeout", &ClientOptions::reconnect_timeout)
      .def_rw("priority", &ClientOptions::priority)
      .def_rw("run_name", &ClientOptions::run_name)
      .def_rw("tags", &ClientOptions::tags)
      .def_rw("note", &ClientOptions::note)
      .def_rw("nodes", &ClientOptions::nodes);

  nb::class_<ServedPredictions>(module, "ServedPredictions")
      .def_ro("labels", &ServedPredictions::labels)
      .def_ro("target_labels", &ServedPredictions::target_labels)
      .def_ro("positive_class", &ServedPredictions::positive_class)
      .def_ro("result", &ServedPredictions::result);

  nb::class_<PredictionJobOptions>(module, "PredictionJobOptions")
      .def(nb::init<>())
      .def_rw("id", &PredictionJobOptions::id)
      .def_rw("keep", &PredictionJobOptions::keep)
      .def_rw("labelled", &PredictionJobOptions::labelled)
      .def_rw("threshold", &PredictionJobOptions::threshold)
      .def_rw("interval", &PredictionJobOptions::interval)
      .def_rw("top", &PredictionJobOptions::top);

  nb::class_<AcceptedJob>(module, "AcceptedJob")
      .def_ro("id", &AcceptedJob::id)
      .def_ro("warnings", &AcceptedJob::warnings);
}

}  // namespace

void bind_client(nb::module_& module) {
  module.def("login_coordinators", login_coordinators);
  module.def("own_coordinator", own_coordinator);
  bind_options_and_results(module);

  nb::class_<Client>(module, "Client")
      .def(nb::init<ClientOptions>())
      .def("train", train_remotely, "Trains a model, and leaves the data set empty.")
      .def("train_on_files", train_files_remotely)
      .def("train_images", train_images_remotely)
      .def("predict", remote_call(&Client::predict))
      .def("predict_items", &remote_item_call<&Client::predict_items>)
      .def("submit_prediction", remote_call(&Client::submit_prediction))
      .def("embed", &remote_item_call<&Client::embed>)
      .def("nodes", remote_call(&Client::nodes))
      .def("jobs", remote_call(&Client::jobs))
      .def("job", remote_call(&Client::job))
      .def("wait_for_job", remote_call(&Client::wait_for_job))
      .def("cancel_job", remote_call(&Client::cancel_job))
      .def("pause_job", remote_call(&Client::pause_job))
      .def("resume_job", remote_call(&Client::resume_job))
      .def("annotate_job",
           remote_call(&Client::annotate_job),
           nb::arg("id"),
           nb::arg("name").none(),
           nb::arg("tags").none(),
           nb::arg("note").none())
      .def("delete_job", remote_call(&Client::delete_job))
      .def("models", remote_call(&Client::models))
      .def("model", remote_call(&Client::model))
      .def("model_statistics", remote_call(&Client::model_statistics))
      .def("model_input", remote_call(&Client::model_input))
      .def("load_model", remote_call(&Client::load_model))
      .def("register_model", remote_call(&Client::register_model))
      .def("promote_model", remote_call(&Client::promote_model))
      .def("promote_model_on", remote_call(&Client::promote_model_on))
      .def("rollback_model", remote_call(&Client::rollback_model))
      .def("set_model_alias", remote_call(&Client::set_model_alias))
      .def("delete_model", remote_call(&Client::delete_model))
      .def("files", remote_call(&Client::files))
      .def("file_versions", remote_call(&Client::file_versions))
      .def("upload_file", remote_call(&Client::upload_file))
      .def("download_data", remote_call(&Client::download_data))
      .def("download_file", remote_call(&Client::download_file))
      .def("delete_file", remote_call(&Client::delete_file));
}

}  // namespace gradmill::python
