#include "serving/rest/static_files.h"

#include <zlib.h>

#include <memory>
#include <mutex>

#include "base/digest.h"
#include "serving/rest/embedded.h"

namespace gradmill::rest {
namespace {

std::string gzipped(std::string_view bytes) {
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
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  ::deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  return packed;
}

/// Returns a handler that compresses an embedded file on first use, to keep start-up fast.
auto serve_embedded(std::string_view name, std::string_view type) {
  struct Cache {
    std::once_flag once;
    std::unique_ptr<const StaticFile> file;
  };
  return [name, type, cache = std::make_shared<Cache>()](const Call& call) {
    std::call_once(cache->once, [&] {
      cache->file = std::make_unique<const StaticFile>(
          type, std::make_shared<const std::string_view>(embedded_file(name)));
    });
    return (*cache->file)(call);
  };
}

}  // namespace

StaticFile::StaticFile(std::string_view type, SharedBytes bytes)
    : type_(type),
      plain_(std::move(bytes)),
      packed_(share_bytes(gzipped(*plain_))),
      tag_("W/\"" + sha256(*plain_).hex().substr(0, 16) + '"') {}

http::Response StaticFile::operator()(const Call& call) const {
  http::Response response = {.type = type_,
                             .headers = {{"ETag", tag_}, {"Vary", "Accept-Encoding"}}};
  if (call.request().header("if-none-match") == tag_) {
    response.status = 304;
  } else if (call.request().header("accept-encoding").find("gzip") != std::string_view::npos) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    response.source = http::stream_of(packed_);
  } else {
    response.source = http::stream_of(plain_);
  }
  return response;
}

Routes static_routes(std::string_view home) {
  constexpr std::string_view kHtmlType = "text/html; charset=utf-8";
  constexpr std::string_view kScriptType = "text/javascript; charset=utf-8";
  constexpr std::string_view kStyleType = "text/css; charset=utf-8";
  return {
      {"GET /", "getPage", "", serve_embedded(home, kHtmlType)},
      {"GET /app.js", "getPage", "", serve_embedded("app.js", kScriptType)},
      {"GET /app.css", "getPage", "", serve_embedded("app.css", kStyleType)},
      {"GET /icon.svg", "getPage", "", serve_embedded("icon.svg", "image/svg+xml")},
      {"GET /docs", "getPage", "", serve_embedded("docs.html", kHtmlType)},
      {"GET /docs.js", "getPage", "", serve_embedded("docs.js", kScriptType)},
      {"GET /swagger-ui.js", "getPage", "", serve_embedded("swagger-ui.js", kScriptType)},
      {"GET /swagger-ui.css", "getPage", "", serve_embedded("swagger-ui.css", kStyleType)},
  };
}

}  // namespace gradmill::rest
