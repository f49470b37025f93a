#include "blob/http_client.h"

#include <unistd.h>

#include <exception>
#include <new>
#include <utility>

#include <curl/curl.h>

#include "base/error.h"
#include "base/number.h"
#include "base/stop.h"

namespace gradmill::blob {
namespace {

constexpr std::size_t kIdleHandlesMax = 32;
constexpr std::size_t kXmlBytesMax = std::size_t{8} << 20U;
constexpr long kTransferBufferBytes = 512L * 1024;
// With bounded sizes, a minimum speed also bounds the duration of an attempt.
constexpr long kBytesPerSecondMin = 1024;

using HeaderList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

template <class T>
T* check_allocated(T* pointer) {
  if (pointer == nullptr) {
    throw std::bad_alloc();
  }
  return pointer;
}

void check_curl(CURLcode code) {
  if (code != CURLE_OK) {
    throw Error(ErrorCode::kFailed,
                std::string("cannot set up libcurl: ") + curl_easy_strerror(code));
  }
}

template <class Value>
void set_option(CURL* handle, CURLoption option, Value value) {
  check_curl(curl_easy_setopt(handle, option, value));
}

bool has_body(const HttpRequest& request) {
  return request.method == "PUT" || request.method == "POST";
}

HeaderList request_headers(const HttpRequest& request) {
  // Waiting for "100 Continue" would add a round trip to each upload.
  HeaderList headers(check_allocated(curl_slist_append(nullptr, "Expect:")), curl_slist_free_all);
  for (const std::string& line : request.target.headers) {
    check_allocated(curl_slist_append(headers.get(), line.c_str()));
  }
  if (has_body(request)) {
    check_allocated(curl_slist_append(headers.get(), "Content-Type: application/octet-stream"));
  }
  return headers;
}

void set_connection_options(CURL* handle, const std::string& ca_bundle, long stall_seconds) {
  static const std::string system_bundle = find_system_ca_bundle();
  if (const std::string& bundle = ca_bundle.empty() ? system_bundle : ca_bundle; !bundle.empty()) {
    set_option(handle, CURLOPT_CAINFO, bundle.c_str());
  }
  set_option(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  set_option(handle, CURLOPT_USERAGENT, "gradmill/" GRADMILL_VERSION);
  set_option(handle, CURLOPT_NOSIGNAL, 1L);
  set_option(handle, CURLOPT_CONNECTTIMEOUT, stall_seconds);
  set_option(handle, CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set_option(handle, CURLOPT_LOW_SPEED_LIMIT, kBytesPerSecondMin);
  set_option(handle, CURLOPT_BUFFERSIZE, kTransferBufferBytes);
  set_option(handle, CURLOPT_UPLOAD_BUFFERSIZE, kTransferBufferBytes);
}

void set_request_options(CURL* handle, const HttpRequest& request) {
  const std::string& url = request.target.url;
  set_option(handle, CURLOPT_URL, url.c_str());
  set_option(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "HEAD") {
    set_option(handle, CURLOPT_NOBODY, 1L);
  } else if (has_body(request)) {
    set_option(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    // A null pointer would make libcurl read standard input.
    set_option(handle, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  if (request.follows_redirects) {
    set_option(handle, CURLOPT_FOLLOWLOCATION, 1L);
    set_option(handle, CURLOPT_MAXREDIRS, 10L);
    set_option(
        handle, CURLOPT_REDIR_PROTOCOLS_STR, url.starts_with("https") ? "https" : "http,https");
  }
}

/// Collects a response body, and aborts the transfer if it is longer than expected.
struct BodySink {
  CURL* handle;
  const HttpRequest& request;
  std::string& body;
  bool is_full = false;
  std::exception_ptr failure{};

  void append(std::string_view bytes) {
    long status = 0;
    check_curl(curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status));
    is_full = request.sink && status / 100 == 2 ? !request.sink(bytes)
                                                : body.append(bytes).size() > kXmlBytesMax;
  }

  static int poll(void* context,
                  curl_off_t /*total*/,
                  curl_off_t /*received*/,
                  curl_off_t /*size*/,
                  curl_off_t /*sent*/) noexcept {
    return static_cast<BodySink*>(context)->request.stop.stop_requested() ? 1 : 0;
  }

  static std::size_t write(char* data,
                           std::size_t /*size*/,
                           std::size_t bytes,
                           void* context) noexcept {
    BodySink& sink = *static_cast<BodySink*>(context);
    try {
      sink.append({data, bytes});
    } catch (...) {
      sink.failure = std::current_exception();
    }
    return sink.failure || sink.is_full ? 0 : bytes;
  }
};

std::string response_header(CURL* handle, const char* name) {
  curl_header* header = nullptr;
  return curl_easy_header(handle, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                   : "";
}

HttpResponse perform_transfer(CURL* handle, const HttpRequest& request) {
  HttpResponse response;
  BodySink sink{handle, request, response.body};
  set_option(handle, CURLOPT_XFERINFOFUNCTION, &BodySink::poll);
  set_option(handle, CURLOPT_XFERINFODATA, &sink);
  set_option(handle, CURLOPT_NOPROGRESS, 0L);
  set_option(handle, CURLOPT_WRITEFUNCTION, &BodySink::write);
  set_option(handle, CURLOPT_WRITEDATA, &sink);
  const CURLcode code = curl_easy_perform(handle);
  if (sink.failure) {
    std::rethrow_exception(sink.failure);
  }
  throw_if_stopped(request.stop);
  if (code != CURLE_OK && !sink.is_full) {
    response.transport_error = curl_easy_strerror(code);
    response.is_misconfigured = code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL ||
                                code == CURLE_PEER_FAILED_VERIFICATION ||
                                code == CURLE_SSL_CACERT_BADFILE;
    return response;
  }
  check_curl(curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &response.status));
  response.etag = response_header(handle, "ETag");
  response.region = response_header(handle, "x-amz-bucket-region");
  response.content_bytes =
      parse_integer<std::uint64_t>(response_header(handle, "Content-Length")).value_or(0);
  return response;
}

}  // namespace

std::string find_system_ca_bundle() {
  for (const char* const path : {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
                                 "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Red Hat
                                 "/etc/ssl/ca-bundle.pem"}) {                          // SUSE
    if (::access(path, R_OK) == 0) {
      return path;
    }
  }
  return "";
}

HttpResponse HttpClient::send(const HttpRequest& request) {
  Handle handle = acquire_handle();
  const HeaderList headers = request_headers(request);
  set_connection_options(handle.get(), ca_bundle_, stall_timeout_.count());
  set_option(handle.get(), CURLOPT_HTTPHEADER, headers.get());
  set_request_options(handle.get(), request);
  HttpResponse response = perform_transfer(handle.get(), request);
  if (response.transport_error.empty()) {  // libcurl 7.88 cannot reuse it after a failed lookup.
    release_handle(std::move(handle));
  }
  return response;
}

HttpClient::Handle HttpClient::acquire_handle() {
  static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  check_curl(initialised);
  const std::lock_guard lock(mutex_);
  if (idle_handles_.empty()) {
    return {check_allocated(curl_easy_init()), curl_easy_cleanup};
  }
  Handle handle = std::move(idle_handles_.back());
  idle_handles_.pop_back();
  return handle;
}

void HttpClient::release_handle(Handle handle) {
  curl_easy_reset(handle.get());
  const std::lock_guard lock(mutex_);
  if (idle_handles_.size() < kIdleHandlesMax) {
    idle_handles_.push_back(std::move(handle));
  }
}

}  // namespace gradmill::blob
