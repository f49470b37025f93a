#include "blob/s3_transport.h"

#include <unistd.h>

#include <array>
#include <exception>
#include <new>
#include <utility>

#include <curl/curl.h>
#include <openssl/evp.h>

#include "base/error.h"

namespace gradmill::blob {
namespace {

constexpr std::size_t kIdleHandlesMax = 16;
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

bool has_body(const S3Request& request) {
  return request.method == "PUT" || request.method == "POST";
}

std::string base64_md5(std::string_view data) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned bytes = 0;
  if (EVP_Digest(data.data(), data.size(), digest.data(), &bytes, EVP_md5(), nullptr) != 1) {
    throw Error(ErrorCode::kFailed, "OpenSSL cannot compute MD5, which S3 uploads require");
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> text{};
  const int length = EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(bytes));
  return {text.begin(), text.begin() + length};
}

/// libcurl 7 signs the query as it is written, so it must be canonical: sorted, escaped, and with
/// `=` after every name.
std::string request_url(const S3Config& config, const S3Request& request) {
  std::string url =
      config.bucket_url + "/" + (request.key.empty() ? "" : config.prefix + request.key);
  const char* separator = "?";
  for (const auto& [name, value] : request.query) {
    const std::unique_ptr<char, void (*)(void*)> escaped(
        check_allocated(curl_easy_escape(nullptr, value.c_str(), 0)), curl_free);
    url.append(std::exchange(separator, "&")).append(name).append("=").append(escaped.get());
  }
  return url;
}

HeaderList request_headers(const S3Config& config, const S3Request& request) {
  // The signed Content-MD5 protects the body instead: not every service checks the SHA-256 header.
  HeaderList headers(
      check_allocated(curl_slist_append(nullptr, "x-amz-content-sha256: UNSIGNED-PAYLOAD")),
      curl_slist_free_all);
  const auto add = [&](const std::string& line) {
    check_allocated(curl_slist_append(headers.get(), line.c_str()));
  };
  if (has_body(request)) {
    add("Content-MD5: " + base64_md5(request.body));
    add("Content-Type: application/octet-stream");
  }
  if (!config.session_token.empty()) {
    add("x-amz-security-token: " + config.session_token);
  }
  return headers;
}

void set_connection_options(CURL* handle, const S3Config& config) {
  set_option(handle, CURLOPT_AWS_SIGV4, ("aws:amz:" + config.region + ":s3").c_str());
  set_option(handle, CURLOPT_USERNAME, config.access_key_id.c_str());
  set_option(handle, CURLOPT_PASSWORD, config.secret_access_key.c_str());
  static const std::string system_bundle = find_system_ca_bundle();
  if (const std::string& bundle = config.ca_bundle.empty() ? system_bundle : config.ca_bundle;
      !bundle.empty()) {
    set_option(handle, CURLOPT_CAINFO, bundle.c_str());
  }
  set_option(handle, CURLOPT_USERAGENT, "gradmill/" GRADMILL_VERSION);
  set_option(handle, CURLOPT_NOSIGNAL, 1L);
  set_option(handle, CURLOPT_CONNECTTIMEOUT, long{config.stall_timeout.count()});
  set_option(handle, CURLOPT_LOW_SPEED_TIME, long{config.stall_timeout.count()});
  set_option(handle, CURLOPT_LOW_SPEED_LIMIT, kBytesPerSecondMin);
  set_option(handle, CURLOPT_BUFFERSIZE, kTransferBufferBytes);
  set_option(handle, CURLOPT_UPLOAD_BUFFERSIZE, kTransferBufferBytes);
}

void set_method_and_body(CURL* handle, const S3Request& request) {
  set_option(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "HEAD") {
    set_option(handle, CURLOPT_NOBODY, 1L);
  } else if (has_body(request)) {
    set_option(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    // A null pointer would make libcurl read standard input.
    set_option(handle, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
}

/// Collects a response body, and aborts the transfer if it is longer than expected.
struct BodySink {
  CURL* handle;
  const S3Request& request;
  std::string& body;
  std::exception_ptr failure{};

  [[nodiscard]] bool is_full() const {
    return body.size() > kXmlBytesMax ||
           (request.download != nullptr && request.download->size() > request.expected_bytes);
  }

  void append(std::string_view bytes) {
    long status = 0;
    check_curl(curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status));
    if (request.download != nullptr && status == 200) {
      request.download->append(bytes);
    } else {
      body.append(bytes);
    }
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
    return sink.failure || sink.is_full() ? 0 : bytes;
  }
};

S3Response perform_transfer(CURL* handle, const S3Request& request) {
  S3Response response;
  if (request.download != nullptr) {
    request.download->clear();  // An earlier attempt may have been interrupted.
  }
  BodySink sink{handle, request, response.body};
  set_option(handle, CURLOPT_WRITEFUNCTION, &BodySink::write);
  set_option(handle, CURLOPT_WRITEDATA, &sink);
  const CURLcode code = curl_easy_perform(handle);
  if (sink.failure) {
    std::rethrow_exception(sink.failure);
  }
  if (code != CURLE_OK && !sink.is_full()) {
    response.transport_error = curl_easy_strerror(code);
    response.is_misconfigured = code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL ||
                                code == CURLE_PEER_FAILED_VERIFICATION ||
                                code == CURLE_SSL_CACERT_BADFILE;
    return response;
  }
  check_curl(curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &response.status));
  curl_header* etag = nullptr;
  if (curl_easy_header(handle, "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK) {
    response.etag = etag->value;
  }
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

S3Response S3Transport::send(const S3Request& request) {
  const HeaderList headers = request_headers(config_, request);
  Handle handle = acquire_handle();
  set_connection_options(handle.get(), config_);
  set_option(handle.get(), CURLOPT_URL, request_url(config_, request).c_str());
  set_option(handle.get(), CURLOPT_HTTPHEADER, headers.get());
  set_method_and_body(handle.get(), request);
  S3Response response = perform_transfer(handle.get(), request);
  release_handle(std::move(handle));
  return response;
}

S3Transport::Handle S3Transport::acquire_handle() {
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

void S3Transport::release_handle(Handle handle) {
  curl_easy_reset(handle.get());
  const std::lock_guard lock(mutex_);
  if (idle_handles_.size() < kIdleHandlesMax) {
    idle_handles_.push_back(std::move(handle));
  }
}

}  // namespace gradmill::blob
