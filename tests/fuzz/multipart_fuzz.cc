// The first line is a Content-Type header, and the rest is a form. The parser must refuse it with a
// client error, or return parts of the body in order. Any bytes must also survive as a form's file.
#include <algorithm>

#include "fuzz/target.h"
#include "net/http/message.h"
#include "net/http/multipart.h"

namespace gradmill::http {
namespace {

void check_form(std::string_view content_type, std::string_view body) try {
  const std::vector<std::string> files = form_files(content_type, body);
  GRADMILL_CHECK(!files.empty());
  for (const std::string& file : files) {
    const std::size_t start = body.find("\r\n\r\n" + file + "\r\n--");
    GRADMILL_CHECK(start != std::string_view::npos);
    body.remove_prefix(start + file.size());
  }
} catch (const HttpError& refusal) {
  GRADMILL_CHECK(refusal.status == 400 || refusal.status == 413);
  fuzz::check_message(refusal.what());
}

void check_round_trip(const std::string& file) {
  const std::string part = "--edge\r\nContent-Disposition: form-data; filename=a\r\n\r\n" + file;
  if (part.find("\r\n--edge") == std::string::npos) {
    const std::string body = part + "\r\n" + part + "\r\n--edge--\r\n";
    GRADMILL_CHECK(form_files("multipart/form-data; boundary=edge", body) == std::vector(2, file));
  }
}

}  // namespace
}  // namespace gradmill::http

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input = gradmill::fuzz::text_of(data, size);
  const std::string_view content_type = input.substr(0, input.find('\n'));
  gradmill::http::check_form(content_type, input.substr(std::min(size, content_type.size() + 1)));
  gradmill::http::check_round_trip(std::string(input));
  return 0;
}
