// The meta entry in which a store keeps the cluster's last DiskLoss, as `since_us is_resolved node...`.
#pragma once

#include <string>

#include "inkmesh/disk_loss.h"

namespace inkmesh::core {

inline constexpr const char* kDiskLossEntry = "disk loss";

std::string encode_loss(const DiskLoss& loss);
/// No loss if the text is empty or malformed.
DiskLoss decode_loss(const std::string& text);

}  // namespace inkmesh::core
