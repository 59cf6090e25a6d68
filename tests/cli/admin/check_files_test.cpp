#include "cli/admin/check_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <openssl/x509v3.h>

#include "access/encoding.h"
#include "access/node_key.h"
#include "access/openssl.h"

namespace inkmesh::cli::check_files_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class CheckFiles : public ::testing::Test {
 protected:
  void SetUp() override {
    char path[] = "/tmp/inkmesh_check_XXXXXX";
    ASSERT_NE(::mkdtemp(path), nullptr);
    folder_ = path;
    NodeSettings node;
    node.id = "ws1";
    node.client.advertise = {"ws1.example.org", 443};
    cluster_.nodes = {node};
    cluster_.storage.path = folder_ + "/data/{node}";
  }
  void TearDown() override {
    std::filesystem::remove_all(folder_);
  }

  /// Makes a certificate for a host. The times are seconds from now. `names`: its subjectAltName, which it lacks if this is empty.
  void make_certificate(const std::string& host, const std::string& names, std::int64_t begin_s, std::int64_t end_s) {
    cluster_.tls = TlsSettings{folder_ + "/tls.pem", folder_ + "/tls.key"};
    std::filesystem::remove(cluster_.tls->key);
    const access::NodeKey key = access::NodeKey::generate();
    key.save(cluster_.tls->key);
    const access::CertificatePtr certificate(X509_new());
    X509* const made = certificate.get();
    X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(host.c_str()), -1, -1, 0);
    if (!names.empty()) {
      X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names.c_str());
      X509_set_version(made, X509_VERSION_3);
      ASSERT_EQ(X509_add_ext(made, extension, -1), 1);
      X509_EXTENSION_free(extension);
    }
    X509_gmtime_adj(X509_getm_notBefore(made), begin_s);
    X509_gmtime_adj(X509_getm_notAfter(made), end_s);
    X509_set_pubkey(made, key.get());
    ASSERT_NE(X509_sign(made, key.get(), nullptr), 0);
    unsigned char* bytes = nullptr;
    const int size = i2d_X509(made, &bytes);
    std::string text;
    access::append_base64(text, {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)});
    OPENSSL_free(bytes);
    for (std::size_t line = 64; line < text.size(); line += 65)
      text.insert(line, "\n");
    std::ofstream(cluster_.tls->certificate)
        << "-----BEGIN CERTIFICATE-----\n" + text + "\n-----END CERTIFICATE-----\n";
  }

  std::string folder_;
  ClusterConfig cluster_;
};

TEST_F(CheckFiles, ACertificateThatBrowsersRefuseIsAWarning) {
  const auto warnings = [&](const std::string& host, std::int64_t begin_s, std::int64_t end_s) {
    make_certificate(host, "DNS:" + host, begin_s, end_s);
    const FileFindings found = check_files(cluster_, {});
    EXPECT_THAT(found.mistakes, IsEmpty());
    return found.warnings;
  };
  constexpr std::int64_t day_s = 86'400;
  EXPECT_THAT(warnings("*.example.org", -day_s, 90 * day_s), IsEmpty());
  EXPECT_THAT(warnings("draw.example.net", -day_s, 90 * day_s), ElementsAre(HasSubstr("is not for ws1.example.org")));
  EXPECT_THAT(warnings("ws1.example.org", -80 * day_s, 10 * day_s + 60),
              ElementsAre(HasSubstr("the certificate of CN = ws1.example.org expires in 10 days")));
  EXPECT_THAT(warnings("ws1.example.org", -2 * day_s, 4 * day_s), IsEmpty()) << "it lives for 6 days";
  EXPECT_THAT(warnings("ws1.example.org", -9 * day_s, -day_s - 60), ElementsAre(HasSubstr("expired 1 day ago")));
  EXPECT_THAT(warnings("ws1.example.org", day_s, 9 * day_s), ElementsAre(HasSubstr("not valid yet")));
}

TEST_F(CheckFiles, OnlyNamesThatBrowsersReadCount) {
  const auto warnings = [&](const std::string& host, const std::string& names) {
    cluster_.nodes[0].client.advertise.host = host;
    make_certificate(host, names, -86'400, 90 * 86'400);
    return check_files(cluster_, {}).warnings;
  };
  const auto is_refused = ElementsAre(HasSubstr("Its subjectAltName must have that name"));
  EXPECT_THAT(warnings("ws1.example.org", ""), is_refused);
  EXPECT_THAT(warnings("ws1.example.org", "IP:192.0.2.1"), is_refused);
  EXPECT_THAT(warnings("ws1.example.org", "DNS:ws*.example.org"), is_refused);
  EXPECT_THAT(warnings("192.0.2.1", "DNS:192.0.2.1"), is_refused);
  EXPECT_THAT(warnings("192.0.2.1", "IP:192.0.2.1"), IsEmpty());
  EXPECT_THAT(warnings("ws1.example.org", "DNS:example.org,DNS:WS1.example.org"), IsEmpty());
}

TEST_F(CheckFiles, WithoutANodeMissingFilesAreOnlyNamed) {
  cluster_.tls = TlsSettings{folder_ + "/none.pem", folder_ + "/none.key"};
  EXPECT_THAT(check_files(cluster_, {}).warnings, ElementsAre(HasSubstr("none.pem is not on this machine")));
  EXPECT_THAT(check_files(cluster_, {}).mistakes, IsEmpty());
  EXPECT_THAT(check_files(cluster_, "ws1").mistakes, ElementsAre(HasSubstr("none.pem")));
}

TEST_F(CheckFiles, ARuleByAgeForDocumentsSaysWhatToDoInstead) {
  cluster_.keep = {{"yjs:notes*", 0, 0, 90}, {"chat_*", 3, 0, 0}};
  EXPECT_THAT(check_files(cluster_, {}).warnings, IsEmpty());
  cluster_.keep[0].days = 3;
  EXPECT_THAT(check_files(cluster_, {}).warnings, ElementsAre(HasSubstr("idle_days deletes documents")));
}

TEST_F(CheckFiles, TheKeyOfANodeMustBeTheListedOne) {
  const access::NodeKey key = access::NodeKey::generate();
  key.save(folder_ + "/ws1.key");
  cluster_.key_file = folder_ + "/{node}.key";
  cluster_.nodes[0].keys = {key.public_text()};
  EXPECT_THAT(check_files(cluster_, "ws1").mistakes, IsEmpty());
  cluster_.nodes[0].keys = {access::NodeKey::generate().public_text()};
  EXPECT_THAT(check_files(cluster_, "ws1").mistakes, ElementsAre(HasSubstr("does not list for ws1")));
}

TEST_F(CheckFiles, TheFolderOfAStoreMustBeUsable) {
  EXPECT_THAT(check_files(cluster_, "ws1").mistakes, IsEmpty()) << "the node makes it";
  std::ofstream(folder_ + "/file") << "no folder";
  cluster_.storage.path = folder_ + "/file/{node}";
  EXPECT_THAT(check_files(cluster_, "ws1").mistakes, ElementsAre(HasSubstr(folder_ + "/file: Permission denied")));
}

}  // namespace
}  // namespace inkmesh::cli::check_files_test
