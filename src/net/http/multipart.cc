#include "net/http/multipart.h"

#include "net/http/message.h"

namespace gradmill::http {
namespace {

HttpError malformed_form(const std::string& cause) {
  return {400, "invalid multipart body: " + cause};
}

std::string form_boundary(std::string_view content_type) {
  constexpr std::string_view kParameter = "boundary=";
  constexpr std::size_t kBoundaryBytesMax = 70;  // RFC 2046
  const std::size_t start = lower_case(content_type).find(kParameter);
  std::string_view value =
      start == std::string::npos ? "" : content_type.substr(start + kParameter.size());
  value = value.starts_with('"') ? value.substr(1, value.find('"', 1) - 1)
                                 : value.substr(0, value.find_first_of("; \t"));
  if (value.empty() || value.size() > kBoundaryBytesMax) {
    throw malformed_form("the Content-Type needs a boundary of 1 to 70 characters");
  }
  return std::string(value);
}

std::string_view file_in_part(std::string_view part) {
  constexpr std::string_view kBlankLine = "\r\n\r\n";
  const std::size_t end = part.find(kBlankLine);
  if (end == std::string_view::npos ||
      lower_case(part.substr(0, end)).find("filename") == std::string::npos) {
    throw malformed_form(
        "every field must be a file, as with curl -F file=@PATH; options belong in the query "
        "string");
  }
  return part.substr(end + kBlankLine.size());
}

}  // namespace

std::vector<std::string> form_files(std::string_view content_type, std::string_view body) {
  constexpr std::size_t kFilesMax = 1000;
  const std::string boundary = "--" + form_boundary(content_type);
  const auto take_until = [&](const std::string& delimiter) {
    const std::size_t end = body.find(delimiter);
    if (end == std::string_view::npos) {
      throw malformed_form("it ends before the closing boundary");
    }
    const std::string_view part = body.substr(0, end);
    body.remove_prefix(end + delimiter.size());
    return part;
  };
  take_until(body.starts_with(boundary) ? boundary : "\r\n" + boundary);  // Skips any preamble.
  std::vector<std::string> files;
  while (!body.starts_with("--")) {
    if (files.size() == kFilesMax) {
      throw HttpError(413, "the form has more than 1,000 files");
    }
    files.emplace_back(file_in_part(take_until("\r\n" + boundary)));
  }
  if (files.empty()) {
    throw malformed_form("it has no file");
  }
  return files;
}

}  // namespace gradmill::http
