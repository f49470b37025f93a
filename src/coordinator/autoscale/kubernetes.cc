#include "coordinator/autoscale/kubernetes.h"

#include <cstdlib>
#include <new>

#include <curl/curl.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/json_text.h"

namespace gradmill::coordinator {
namespace {

constexpr long kKubernetesTimeoutSeconds = 10;
constexpr std::size_t kKubernetesBytesMax = std::size_t{1} << 20U;

std::string service_account_path(const std::string& name) {
  return "/var/run/secrets/kubernetes.io/serviceaccount/" + name;
}

std::string deployment_scale_url(const std::string& deployment) {
  const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");  // NOLINT(concurrency-mt-unsafe)
  const char* const port = std::getenv("KUBERNETES_SERVICE_PORT");  // NOLINT(concurrency-mt-unsafe)
  if (host == nullptr || port == nullptr) {
    throw invalid_input(
        "--autoscale kubernetes: the coordinator must run in a pod (KUBERNETES_SERVICE_HOST is not "
        "set); install it with the Helm chart");
  }
  const bool is_ipv6 = std::string_view(host).find(':') != std::string_view::npos;
  return fmt::format("https://{}:{}/apis/apps/v1/namespaces/{}/deployments/{}/scale",
                     is_ipv6 ? fmt::format("[{}]", host) : host,
                     port,
                     read_file(service_account_path("namespace"), kKubernetesBytesMax),
                     deployment);
}

std::size_t append_kubernetes_body(char* data,
                                   std::size_t /*size*/,
                                   std::size_t bytes,
                                   void* body) try {
  return static_cast<std::string*>(body)->append(data, bytes).size() <= kKubernetesBytesMax ? bytes
                                                                                            : 0;
} catch (const std::bad_alloc&) {
  return 0;  // Aborts the transfer.
}

struct KubernetesResponse {
  long status = 0;
  std::string body;
};

/// Sends a JSON merge patch, or a GET request if `patch` is empty.
KubernetesResponse call_kubernetes(const std::string& url, const std::string& patch) {
  // The kubelet rotates the token, so it is read for each call.
  const std::string token = read_file(service_account_path("token"), kKubernetesBytesMax);
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(
      curl_slist_append(nullptr, "Content-Type: application/merge-patch+json"),
      curl_slist_free_all);
  const std::unique_ptr<CURL, void (*)(CURL*)> owner(curl_easy_init(), curl_easy_cleanup);
  CURL* const handle = owner.get();
  if (handle == nullptr || headers == nullptr) {
    throw std::bad_alloc();
  }
  KubernetesResponse response;
  curl_easy_setopt(handle, CURLOPT_URL, url.c_str());
  curl_easy_setopt(handle, CURLOPT_NOPROXY, "*");
  curl_easy_setopt(handle, CURLOPT_CAINFO, service_account_path("ca.crt").c_str());
  curl_easy_setopt(handle, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
  curl_easy_setopt(handle, CURLOPT_XOAUTH2_BEARER, token.c_str());
  curl_easy_setopt(handle, CURLOPT_USERAGENT, "gradmill");  // Names the field manager.
  curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle, CURLOPT_TIMEOUT, kKubernetesTimeoutSeconds);
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, &append_kubernetes_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &response.body);
  if (!patch.empty()) {
    curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, "PATCH");
    curl_easy_setopt(handle, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(handle, CURLOPT_POSTFIELDS, patch.c_str());
  }
  if (const CURLcode code = curl_easy_perform(handle); code != CURLE_OK) {
    throw Error(
        ErrorCode::kUnavailable,
        fmt::format("cannot reach the Kubernetes API at {}: {}", url, curl_easy_strerror(code)));
  }
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &response.status);
  return response;
}

const char* kubernetes_remedy(long status) {
  switch (status) {
    case 403:
      return "; grant the coordinator's service account get and patch on deployments/scale";
    case 404:
      return "; check --kubernetes-deployment";
    default:
      return "";
  }
}

class KubernetesGroup final : public NodeGroup {
 public:
  explicit KubernetesGroup(const std::string& deployment)
      : deployment_(deployment), url_(deployment_scale_url(deployment)) {}

  [[nodiscard]] std::uint32_t size() const override { return replicas_; }
  void refresh() override { call(""); }
  void resize(std::uint32_t nodes) override {
    call(nlohmann::json{{"spec", {{"replicas", nodes}}}}.dump());
  }

 private:
  void call(const std::string& patch) {
    const KubernetesResponse response = call_kubernetes(url_, patch);
    const nlohmann::json body = parse_json(response.body, OnMalformed::kDiscard);
    if (response.status != 200 || !body.contains("spec")) {
      throw Error(ErrorCode::kFailed,
                  fmt::format("Kubernetes refused to scale Deployment {} (HTTP {}): {}{}",
                              deployment_,
                              response.status,
                              body.is_object() ? body.value("message", "") : "unexpected response",
                              kubernetes_remedy(response.status)));
    }
    replicas_ = body.at("spec").value("replicas", 0U);  // The API omits a zero.
  }

  const std::string deployment_;
  const std::string url_;
  std::uint32_t replicas_ = 0;
};

}  // namespace

std::unique_ptr<NodeGroup> make_kubernetes_group(const std::string& deployment) {
  return std::make_unique<KubernetesGroup>(deployment);
}

}  // namespace gradmill::coordinator
