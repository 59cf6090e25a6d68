#include "cli/common/target.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "cli/common/private_file.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli::target_test {
namespace {

namespace fs = std::filesystem;

class OwnClusters : public testing::Test {
 protected:
  /// Writes cluster.yaml and the secret. `name`: of the cluster.
  fs::path write_files(const std::string& folder, const std::string& name) const {
    fs::path path = root_ / folder;
    fs::create_directories(path);
    std::ofstream(path / "token.secret") << std::string(64, 'a');
    std::ofstream(path / "cluster.yaml")
        << "nodes: [{id: ws1, client: {listen: '10.0.0.7:8081', advertise: 'https://" << name << "'},"
        << " gossip: '127.0.0.1:9081', mesh: '127.0.0.1:10081'}]\nreplicas: 1\nack: 1\ninsecure: true\n"
        << "auth: {keys: [{id: k1, algorithm: HS256, secret_file: " << (root_ / "etc/token.secret").string() << "}]}\n"
        << "storage: {path: " << (root_ / "store").string() << "}\n";
    return path;
  }
  fs::path write_folder(const std::string& folder, const std::string& name) const {
    std::ofstream(write_files(folder, name) / "versions") << "\n";
    return root_ / folder;
  }
  void write_store() const {
    fs::create_directories(root_ / "store");
    std::ofstream(root_ / "store/data.mdb") << "\n";
  }
  /// The source of the cluster that is found, below the test's folder.
  std::string found_from(const std::string& directory) const {
    const auto own = find_own_cluster({root_ / directory, root_ / "home", root_ / "etc/cluster.yaml"});
    return own ? fs::path(own->source).lexically_relative(root_).string() : "none";
  }

  const TemporaryFolder temporary_{testing::TempDir()};
  const fs::path root_ = fs::canonical(temporary_.path());
};

TEST_F(OwnClusters, TheNearestFolderIsFoundUnderAnyName) {
  EXPECT_EQ(found_from("work"), "none");
  write_files("etc", "example.org");
  EXPECT_EQ(found_from("work"), "etc/cluster.yaml");
  write_folder("home/renamed", "a.example.org");
  EXPECT_EQ(found_from("work"), "home/renamed") << "the package's file alone does not make a server";
  write_folder("work/b", "b.example.org");
  fs::create_directory_symlink("b", root_ / "work/link");
  EXPECT_EQ(found_from("work"), "work/b");
  write_folder("work/c", "c.example.org");
  EXPECT_THROW(found_from("work"), UsageError);
  EXPECT_EQ(found_from("work/c"), "work/c");
  std::ofstream(write_folder("work/c/ws1", "c.example.org") / "install") << "\n";
  EXPECT_EQ(found_from("work/c/ws1"), "work/c");
}

TEST_F(OwnClusters, AServerUsesItsOwnFileExceptInsideTheFolderOfAnotherCluster) {
  write_files("etc", "a.example.org");
  write_store();
  write_folder("home/b", "b.example.org");
  write_folder("work/a", "a.example.org");
  EXPECT_EQ(found_from("home"), "etc/cluster.yaml");
  EXPECT_EQ(found_from("work/a"), "etc/cluster.yaml");
  EXPECT_EQ(found_from("home/b"), "home/b");
}

TEST_F(OwnClusters, ATokenGoesOnlyToAnAddressOfTheFile) {
  OwnCluster own = read_cluster_folder(write_folder("a", "example.org/draw"));
  for (const char* url : {"https://example.org/draw", "wss://example.org:443/draw/ws"})
    EXPECT_NE(unasked_token(own, url), "") << url;
  for (const char* url : {"https://example.org/staging", "https://example.org", "example.org:443/draw",
                          "https://example.com/draw", "https://ann:secret@example.org/draw", "10.0.0.7:8081"})
    EXPECT_EQ(unasked_token(own, url), "") << url;
  own.is_folder = false;
  EXPECT_NE(unasked_token(own, "10.0.0.7:8081"), "") << "a server is in the cluster's network";
}

TEST_F(OwnClusters, AFolderSignsOnlyWithItsOwnSecret) {
  write_files("etc", "b.example.org");
  fs::remove(write_folder("a", "a.example.org") / "token.secret");
  EXPECT_EQ(unasked_token(read_cluster_folder(root_ / "a"), "https://a.example.org"), "");
}

TEST_F(OwnClusters, AnUnusableSecretDoesNotEndTheCommand) {
  std::ofstream(write_folder("a", "a.example.org") / "token.secret") << "";
  testing::internal::CaptureStderr();
  EXPECT_EQ(unasked_token(read_cluster_folder(root_ / "a"), "https://a.example.org"), "");
  EXPECT_THAT(testing::internal::GetCapturedStderr(), testing::HasSubstr("continuing without a token"));
}

}  // namespace
}  // namespace inkmesh::cli::target_test
