// Tests the validation of certificate and key files, and its error messages.
#include "net/rpc/tls_credentials.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "certificates/certificates.h"

namespace gradmill::rpc::test {
namespace {

using gradmill::test::Certificates;
using gradmill::test::kLoopbackServer;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class TlsCredentials : public testing::Test {
 protected:
  /// Loads `files` and returns the error message, or "accepted" on success.
  static std::string load_result(const TlsFiles& files, TlsRole role = TlsRole::kClient) {
    try {
      static_cast<void>(load_credentials(files, role));
      return "accepted";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_THAT(error.what(), Not(HasSubstr("\n")));
      return error.what();
    }
  }

  Certificates certificates_;
  const TlsFiles files_ = certificates_.of("coordinator");
};

TEST_F(TlsCredentials, AcceptsGeneratedCertificates) {
  for (const char* const name : {"coordinator", "node", "operator", "viewer"}) {
    EXPECT_EQ(load_result(certificates_.of(name)), "accepted");
  }
  for (const char* const name : {"coordinator", "node"}) {
    EXPECT_EQ(load_result(certificates_.of(name), TlsRole::kServer), "accepted");
  }
}

TEST_F(TlsCredentials, RejectsWrongKeyUsage) {
  const std::string why = ": the certificate is not for servers";
  for (const char* const name : {"operator", "ca"}) {
    const TlsFiles files = certificates_.of(name);
    EXPECT_THAT(load_result(files, TlsRole::kServer), StartsWith(files.cert + why));
  }
  certificates_.sign_again("coordinator", "extendedKeyUsage=serverAuth", 1);
  EXPECT_THAT(load_result(files_, TlsRole::kServer), StartsWith(files_.cert + why))
      << "it calls nodes as well";
  EXPECT_THAT(load_result(files_),
              StartsWith(files_.cert + ": the certificate is not for clients"));
}

TEST_F(TlsCredentials, MustExist) {
  for (std::string TlsFiles::* const file : {&TlsFiles::cert, &TlsFiles::key, &TlsFiles::ca}) {
    TlsFiles files = files_;
    files.*file = certificates_.path("nowhere");
    EXPECT_THAT(load_result(files), HasSubstr(certificates_.path("nowhere")));
  }
}

TEST_F(TlsCredentials, MustBeRegularFiles) {
  gradmill::test::run_shell("mkfifo -m 600 " + certificates_.path("pipe"));
  for (std::string TlsFiles::* const file : {&TlsFiles::cert, &TlsFiles::key, &TlsFiles::ca}) {
    for (const std::string& path :
         {std::string("/dev/zero"), std::string("/"), certificates_.path("pipe")}) {
      TlsFiles files = files_;
      files.*file = path;
      EXPECT_EQ(load_result(files), path + ": is not a regular file");
    }
  }
}

TEST_F(TlsCredentials, MustBePem) {
  TlsFiles files = files_;
  files.cert = files_.key;
  EXPECT_EQ(load_result(files), files_.key + ": the PEM certificate is missing or damaged");
  files = files_;
  files.ca = files_.key;
  EXPECT_EQ(load_result(files), files_.key + ": the PEM certificate is missing or damaged");
  files = files_;
  gradmill::test::run_shell("chmod 600 " + files_.cert);
  files.key = files_.cert;
  EXPECT_EQ(load_result(files), files_.cert + ": no PEM private key found");
}

TEST_F(TlsCredentials, RejectsCorruptChainCertificate) {
  std::ofstream(files_.cert, std::ios::app) << "-----BEGIN CERTIFICATE-----\nno\n";
  EXPECT_THAT(load_result(files_), AllOf(StartsWith(files_.cert), HasSubstr("damaged")));
}

TEST_F(TlsCredentials, RejectsMismatchedKey) {
  TlsFiles files = files_;
  files.key = certificates_.path("node.key");
  EXPECT_EQ(load_result(files),
            files.key + ": the key does not match the certificate " + files.cert);
}

TEST_F(TlsCredentials, RejectsWorldReadableKey) {
  std::filesystem::permissions(files_.key, std::filesystem::perms(0644));
  EXPECT_EQ(load_result(files_),
            files_.key + ": others can read or change this key (mode 0644); run: chmod 600 " +
                files_.key);
}

TEST_F(TlsCredentials, RejectsKeyOwnedByAnotherUser) {
  if (::geteuid() != 0) {
    return;  // Only root can change a file's owner and still read it.
  }
  ASSERT_EQ(::chown(files_.key.c_str(), 65534, 65534), 0);
  EXPECT_EQ(load_result(files_),
            files_.key + ": this key belongs to another user (65534); run: chown 0 " + files_.key);
}

TEST_F(TlsCredentials, AcceptsGroupReadableKeyOwnedByRoot) {
  std::filesystem::permissions(files_.key, std::filesystem::perms(0640));
  EXPECT_THAT(load_result(files_),
              ::geteuid() == 0 ? HasSubstr("accepted") : HasSubstr("(mode 0640)"));
}

TEST_F(TlsCredentials, RejectsEncryptedKeyWithoutPrompting) {
  gradmill::test::run_shell("openssl pkey -in " + files_.key + " -aes256 -passout pass:x -out " +
                            certificates_.path("locked.key"));
  TlsFiles files = files_;
  files.key = certificates_.path("locked.key");
  EXPECT_EQ(load_result(files),
            files.key + ": the key is protected by a passphrase; use an unencrypted key");
}

TEST_F(TlsCredentials, RejectsExpiredCertificate) {
  certificates_.sign_for_year("coordinator", 2020);
  EXPECT_THAT(load_result(files_),
              AllOf(StartsWith(files_.cert + ": the certificate expired on "),
                    HasSubstr("; issue a new certificate")));
}

TEST_F(TlsCredentials, RejectsNotYetValidCertificate) {
  certificates_.sign_for_year("coordinator", 2090);
  EXPECT_THAT(load_result(files_),
              AllOf(StartsWith(files_.cert + ": the certificate is not valid before Jan  1 "),
                    HasSubstr("2090"),
                    HasSubstr("; check the clock")));
}

TEST_F(TlsCredentials, RejectsCertificateNotSignedByCa) {
  const std::string why = files_.cert + ": the certificate was not signed by ";
  const Certificates others;
  TlsFiles files = files_;
  files.ca = others.path("ca.crt");
  EXPECT_EQ(load_result(files), why + files.ca);
  certificates_.sign_by_itself("coordinator");
  EXPECT_EQ(load_result(files_), why + files_.ca);
}

}  // namespace
}  // namespace gradmill::rpc::test
