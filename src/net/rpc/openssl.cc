#include "net/rpc/openssl.h"

#include <new>

#include <openssl/err.h>

namespace gradmill::rpc::openssl {

Bio reader_of(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

std::string contents_of(const Bio& writer) {
  const char* text = nullptr;
  const auto bytes = BIO_get_mem_data(writer.get(), &text);
  return {text, static_cast<std::size_t>(bytes)};
}

std::string last_reason() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason == nullptr ? "unknown OpenSSL error" : reason;
}

Digest fingerprint_of(const X509* certificate) {
  Digest digest;
  if (X509_digest(certificate, EVP_sha256(), digest.bytes.data(), nullptr) != 1) {
    throw std::bad_alloc();
  }
  return digest;
}

}  // namespace gradmill::rpc::openssl
