// Serves the web UI's files, the CA certificate and the OpenAPI document.
#include <zlib.h>

#include <memory>
#include <mutex>

#include "coordinator/api/embedded.h"
#include "coordinator/api/openapi.h"
#include "coordinator/api/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

std::string gzipped(std::string bytes) {
  constexpr int kWithGzipHeader = MAX_WBITS + 16;
  z_stream stream{};
  if (::deflateInit2_(&stream,
                      Z_DEFAULT_COMPRESSION,
                      Z_DEFLATED,
                      kWithGzipHeader,
                      MAX_MEM_LEVEL,
                      Z_DEFAULT_STRATEGY,
                      ZLIB_VERSION,
                      sizeof stream) != Z_OK) {
    throw std::bad_alloc();
  }
  const std::unique_ptr<z_stream, decltype(&deflateEnd)> end(&stream, &deflateEnd);
  std::string packed(::deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  ::deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  return packed;
}

/// An immutable response with an ETag and a precompressed copy.
class StaticFile {
 public:
  StaticFile(std::string_view type, std::string_view bytes) : type_(type), plain_(bytes) {}

  http::Response operator()(const Call& call) const {
    http::Response response = {.type = type_,
                               .headers = {{"ETag", tag_}, {"Vary", "Accept-Encoding"}}};
    if (call.request().header("if-none-match") == tag_) {
      response.status = 304;
    } else if (call.request().header("accept-encoding").find("gzip") != std::string_view::npos) {
      response.headers.emplace_back("Content-Encoding", "gzip");
      response.body = packed_;
    } else {
      response.body = plain_;
    }
    return response;
  }

 private:
  std::string_view type_;
  std::string plain_;
  std::string packed_ = gzipped(plain_);
  std::string tag_ = "W/\"" + sha256(plain_).hex().substr(0, 16) + '"';
};

/// Returns a handler that compresses an embedded file on first use, to keep start-up fast.
auto serve_embedded(std::string_view name, std::string_view type) {
  struct Cache {
    std::once_flag once;
    std::unique_ptr<const StaticFile> file;
  };
  return [name, type, cache = std::make_shared<Cache>()](const Call& call) {
    std::call_once(cache->once, [&] {
      cache->file = std::make_unique<const StaticFile>(type, embedded_file(name));
    });
    return (*cache->file)(call);
  };
}

std::string inference_openapi() {
  Routes routes = all_routes();
  std::erase_if(routes, std::not_fn(is_inference_route));
  for (Route& route : routes) {
    route.right = Right::kNone;
  }
  return openapi_of(routes).dump();
}

http::Response openapi(Call& call) {
  if (call.backend.gate.is_inference_only()) {
    static const StaticFile subset(kJson, inference_openapi());
    return subset(call);
  }
  static const StaticFile file(kJson, openapi_of(all_routes()).dump());
  return file(call);
}

http::Response ca_certificate(Call& call) {
  return {.type = "application/x-pem-file",
          .body = require_enrollments(call.backend.enrollments).ca_certificate()};
}

}  // namespace

Routes page_routes() {
  constexpr std::string_view kHtmlType = "text/html; charset=utf-8";
  constexpr std::string_view kScriptType = "text/javascript; charset=utf-8";
  constexpr std::string_view kStyleType = "text/css; charset=utf-8";
  const auto docs = serve_embedded("docs.html", kHtmlType);
  const auto home = [docs, web_ui = serve_embedded("index.html", kHtmlType)](const Call& call) {
    return call.backend.gate.is_inference_only() ? docs(call) : web_ui(call);
  };
  return {
      {"GET /", "getPage", "", home},
      {"GET /app.js", "getPage", "", serve_embedded("app.js", kScriptType)},
      {"GET /app.css", "getPage", "", serve_embedded("app.css", kStyleType)},
      {"GET /icon.svg", "getPage", "", serve_embedded("icon.svg", "image/svg+xml")},
      {"GET /docs", "getPage", "", docs},
      {"GET /docs.js", "getPage", "", serve_embedded("docs.js", kScriptType)},
      {"GET /swagger-ui.js", "getPage", "", serve_embedded("swagger-ui.js", kScriptType)},
      {"GET /swagger-ui.css", "getPage", "", serve_embedded("swagger-ui.css", kStyleType)},
      {"GET /ca.crt", "getPage", "", ca_certificate},
      {"GET /openapi.json", "getOpenApi", "", openapi},
  };
}

}  // namespace gradmill::coordinator::web
