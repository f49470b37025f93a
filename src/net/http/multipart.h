// File uploads as multipart/form-data (RFC 7578).
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gradmill::http {

/// Returns the contents of a form's files, in order. `content_type` is the whole header, with the
/// boundary. Throws HttpError(400) if the body is malformed, is empty or has a field that is not a
/// file, and HttpError(413) if it has more than 1,000 files.
[[nodiscard]] std::vector<std::string> form_files(std::string_view content_type,
                                                  std::string_view body);

}  // namespace gradmill::http
