// A small disk in a file, mounted for this process alone. Its bytes can be changed below the page cache, as a failing disk does.
#pragma once

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>

#include "disk.h"
#include "fixture.h"

namespace inkmesh::store {

class LoopDisk {
 public:
  /// Null where disks in files cannot be mounted.
  static std::unique_ptr<LoopDisk> make(const std::string& type = "ext4", unsigned size_mib = 64) {
    std::unique_ptr<LoopDisk> disk(new LoopDisk(type, size_mib));
    return disk->is_mounted_ ? std::move(disk) : nullptr;
  }
  ~LoopDisk() {
    if (is_mounted_) umount2(path().c_str(), MNT_DETACH);
  }

  std::string path() const {
    return folder_.path() + "/disk";
  }
  /// Removes the disk's files from the page cache: the next reads get what the disk has.
  bool mount_again() {
    is_mounted_ = umount2(path().c_str(), 0) == 0 && mount();
    return is_mounted_;
  }

  /// Another program's file takes all free space.
  void fill() const {
    std::ofstream other(path() + "/other", std::ios::binary);
    const std::string bytes(4096, 'x');
    while (other.write(bytes.data(), 4096).flush()) {
    }
  }

  /// Changes a byte of the disk, `offset` bytes into each occurrence of `text`. Returns the number of occurrences.
  int flip(const std::string& text, std::size_t offset = 0) const {
    return store::flip(image_, text, offset);
  }

 private:
  LoopDisk(const std::string& type, unsigned size_mib) : image_(folder_.path() + "/image") {
    std::filesystem::create_directory(path());
    if (unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) return;
    const std::string make = "truncate -s " + std::to_string(size_mib) + "M " + image_ + " && mkfs." + type + " -q " +
                             (type == "ext4" ? "-F " : "-f ") + image_ + " >/dev/null 2>&1";
    is_mounted_ = std::system(make.c_str()) == 0 && mount();
  }
  bool mount() const {
    return std::system(("mount -o loop " + image_ + " " + path() + " 2>/dev/null").c_str()) == 0;
  }

  const TemporaryFolder folder_;
  const std::string image_;
  bool is_mounted_ = false;
};

}  // namespace inkmesh::store
