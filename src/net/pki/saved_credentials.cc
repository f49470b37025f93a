#include "net/pki/saved_credentials.h"

#include <array>
#include <filesystem>

#include "base/descriptor.h"
#include "base/durable_file.h"
#include "base/error.h"

namespace gradmill::pki {
namespace {

std::string origin_file(const std::string& directory) { return directory + "/identity.origin"; }

void write_credential_file(const std::string& path, std::string_view text) {
  write_file_durably(path, std::array{text});
}

}  // namespace

TlsFiles credential_files(const std::string& directory) {
  return {.cert = directory + "/identity.crt",
          .key = directory + "/identity.key",
          .ca = directory + "/cluster-ca.crt",
          .verifies_hosts = false};
}

std::optional<SavedCredentials> load_credentials(const std::string& directory) {
  const TlsFiles files = credential_files(directory);
  if (std::error_code ignored; !std::filesystem::exists(files.cert, ignored)) {
    return std::nullopt;
  }
  const auto text_of = [](const std::string& path) { return read_file(path, 65'536); };
  return SavedCredentials{{text_of(files.cert), text_of(files.key), text_of(files.ca)},
                          text_of(origin_file(directory))};
}

void save_credentials(const std::string& directory, const SavedCredentials& saved) {
  const TlsFiles files = credential_files(directory);
  std::error_code failure;
  std::filesystem::create_directories(directory, failure);
  if (failure) {
    throw invalid_input(directory + ": cannot be created: " + failure.message());
  }
  // The certificate marks a complete set, so it is removed first and written last.
  remove_credentials(directory);
  // A durable write keeps the mode of the file that it replaces.
  const Descriptor key(::open(files.key.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (key.get() < 0) {
    throw invalid_input(files.key +
                        ": cannot be created: " + std::generic_category().message(errno));
  }
  write_credential_file(files.key, saved.credentials.key);
  write_credential_file(files.ca, saved.credentials.ca);
  write_credential_file(origin_file(directory), saved.origin);
  save_certificate(directory, saved.credentials.cert);
}

void save_certificate(const std::string& directory, const std::string& certificate) {
  write_credential_file(credential_files(directory).cert, certificate);
}

bool remove_credentials(const std::string& directory) {
  const TlsFiles files = credential_files(directory);
  bool removed = false;
  for (const std::string& path : {files.cert, files.key, files.ca, origin_file(directory)}) {
    std::error_code failure;
    removed = std::filesystem::remove(path, failure) || removed;
    if (failure) {
      throw invalid_input(path + ": cannot be deleted: " + failure.message());
    }
  }
  return removed;
}

}  // namespace gradmill::pki
