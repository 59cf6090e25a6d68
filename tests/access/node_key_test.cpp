#include "access/node_key.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>

namespace inkmesh::access::node_key_test {
namespace {

class NodeKeyTest : public ::testing::Test {
 protected:
  NodeKeyTest() {
    std::string name = std::filesystem::temp_directory_path() / "inkmesh-key-XXXXXX";
    folder_ = mkdtemp(name.data());
  }
  ~NodeKeyTest() override {
    std::filesystem::remove_all(folder_);
  }

  std::string path(const std::string& name = "ws1.key") const {
    return folder_ / name;
  }
  std::string why_refused(const std::string& file) const {
    try {
      NodeKey::load(file);
    } catch (const std::runtime_error& error) {
      return error.what();
    }
    return "accepted";
  }

 private:
  std::filesystem::path folder_;
};

TEST_F(NodeKeyTest, ASavedKeyIsLoadedAgain) {
  const NodeKey key = NodeKey::generate();
  key.save(path());
  EXPECT_EQ(NodeKey::load(path()).public_text(), key.public_text());
  EXPECT_EQ(key.public_text().size(), 8U + 44U);
  EXPECT_EQ(key.public_text().rfind("ed25519:", 0), 0U);
  struct stat info {};
  ASSERT_EQ(stat(path().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0600U);
  EXPECT_THROW(key.save(path()), std::runtime_error) << "an existing key is not replaced";
}

TEST_F(NodeKeyTest, OtherFilesAreRefusedWithAReason) {
  EXPECT_NE(why_refused(path("missing")).find("No such file"), std::string::npos);
  std::ofstream(path("text")) << "hello";
  chmod(path("text").c_str(), 0600);
  EXPECT_NE(why_refused(path("text")).find("expected a private key"), std::string::npos);
  NodeKey::generate().save(path());
  chmod(path().c_str(), 0644);
  EXPECT_NE(why_refused(path()).find("chmod o="), std::string::npos);
}

TEST_F(NodeKeyTest, AKeyOfAnUnknownKindHasNoText) {
  // OpenSSL gives null for it.
  EXPECT_EQ(public_text_of(nullptr), std::nullopt);
}

}  // namespace
}  // namespace inkmesh::access::node_key_test
