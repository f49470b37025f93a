// Smart pointers and helpers for OpenSSL, internal to src/net.
#pragma once

#include <memory>
#include <string>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "base/digest.h"

namespace gradmill::rpc::openssl {

/// A smart pointer deleter that calls the OpenSSL function `kFree`.
template <auto kFree>
struct Free {
  template <class T>
  void operator()(T* object) const noexcept {
    kFree(object);
  }
};

using Bio = std::unique_ptr<BIO, Free<&BIO_free_all>>;
using Certificate = std::unique_ptr<X509, Free<&X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Free<&EVP_PKEY_free>>;
using Ssl = std::unique_ptr<SSL, Free<&SSL_free>>;
using StoreContext = std::unique_ptr<X509_STORE_CTX, Free<&X509_STORE_CTX_free>>;
using Context = std::shared_ptr<SSL_CTX>;

/// Returns a stream over `text`, which must outlive it.
[[nodiscard]] Bio reader_of(const std::string& text);
/// Returns what has been written to a memory stream.
[[nodiscard]] std::string contents_of(const Bio& writer);
/// Returns the description of this thread's most recent OpenSSL error.
[[nodiscard]] std::string last_reason();
/// Returns the SHA-256 of a certificate's DER encoding.
[[nodiscard]] Digest fingerprint_of(const X509* certificate);

}  // namespace gradmill::rpc::openssl
