// Serves the web UI's files, the CA certificate and the OpenAPI document.
#include <zlib.h>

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

http::Response openapi(Call& call) {
  static const StaticFile file(kJson, openapi_of(all_routes()).dump());
  return file(call);
}

http::Response ca_certificate(Call& call) {
  return {.type = "application/x-pem-file",
          .body = require_enrollments(call.backend.enrollments).ca_certificate()};
}

}  // namespace

Routes page_routes() {
  const StaticFile page("text/html; charset=utf-8", embedded_file("index.html"));
  return {
      {"GET /", "getPage", "", page},
      {"GET /docs", "getPage", "", page},
      {"GET /app.js",
       "getPage",
       "",
       StaticFile("text/javascript; charset=utf-8", embedded_file("app.js"))},
      {"GET /app.css",
       "getPage",
       "",
       StaticFile("text/css; charset=utf-8", embedded_file("app.css"))},
      {"GET /icon.svg", "getPage", "", StaticFile("image/svg+xml", embedded_file("icon.svg"))},
      {"GET /ca.crt", "getPage", "", ca_certificate},
      {"GET /openapi.json", "getOpenApi", "", openapi},
  };
}

}  // namespace gradmill::coordinator::web
