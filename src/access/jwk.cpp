#include "access/jwk.h"

#include <algorithm>
#include <cctype>
#include <memory>
#include <utility>
#include <vector>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/param_build.h>

#include "access/encoding.h"

namespace inkmesh::access {
namespace {

/// Collects the parts of a key. After a part that is missing, key() is null.
class KeyBuilder {
 public:
  void add_number(const char* name, const std::string& bytes) {
    constexpr std::size_t bytes_max = 2048;  // RSA with 16,384 bits
    if (bytes.empty() || bytes.size() > bytes_max) {
      is_complete_ = false;
      return;
    }
    numbers_.emplace_back(
        BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()), nullptr));
    OSSL_PARAM_BLD_push_BN(builder_.get(), name, numbers_.back().get());
  }
  /// Both arguments must outlive the builder.
  void add_point(const char* curve, std::string_view point) {
    OSSL_PARAM_BLD_push_utf8_string(builder_.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve, 0);
    OSSL_PARAM_BLD_push_octet_string(builder_.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  }

  KeyPtr key(const char* type, bool is_private) {
    if (!is_complete_) return nullptr;
    const std::unique_ptr<OSSL_PARAM, Freed<OSSL_PARAM_free>> parts(OSSL_PARAM_BLD_to_param(builder_.get()));
    const std::unique_ptr<EVP_PKEY_CTX, Freed<EVP_PKEY_CTX_free>> context(
        EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
    EVP_PKEY* made = nullptr;
    if (parts && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
      EVP_PKEY_fromdata(context.get(), &made, is_private ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY, parts.get());
    }
    return KeyPtr(made);
  }

 private:
  const std::unique_ptr<OSSL_PARAM_BLD, Freed<OSSL_PARAM_BLD_free>> builder_{OSSL_PARAM_BLD_new()};
  std::vector<std::unique_ptr<BIGNUM, Freed<BN_clear_free>>> numbers_;
  bool is_complete_ = true;
};

/// Some libraries drop the leading zeros of a coordinate, and Java adds one for the sign.
std::string coordinate_of_p256(std::string bytes) {
  constexpr std::size_t size = 32;
  bytes.erase(0, std::min(bytes.find_first_not_of('\0'), bytes.size()));
  return std::string(size - std::min(size, bytes.size()), '\0') + bytes;
}

/// Empty if it is not set.
std::string member_of(const JwkMembers& members, std::string_view name) {
  const auto member = members.find(name);
  return member == members.end() ? std::string() : member->second;
}

std::string standard_name_of(std::string name) {
  std::transform(name.begin(), name.end(), name.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return name == "keyops" ? "key_ops" : name;
}

}  // namespace

void add_jwk_member(JwkMembers& members, const std::string& name, const JsonSlice& value) {
  std::string text;
  if (value.kind == JsonKind::string) {
    text = json_unescape(value.text).value_or("");
  } else if (value.kind == JsonKind::array && value.text.find('"') != std::string_view::npos) {
    text = value.text;
  }
  if (text.empty()) return;
  // A member with the exact name wins over one that only resembles it.
  const std::string standard_name = standard_name_of(name);
  if (standard_name == name || members.count(standard_name) == 0) members[standard_name] = std::move(text);
}

bool is_for_signatures(const JwkMembers& members) {
  const std::string operations = member_of(members, "key_ops");
  const auto allows = [&operations](const char* quoted) { return operations.find(quoted) != std::string::npos; };
  return member_of(members, "use") != "enc" && (operations.empty() || allows(R"("verify")") || allows(R"("sign")"));
}

std::string type_of_jwk(const JwkMembers& members) {
  const std::string type = member_of(members, "kty");
  return type.substr(0, type.find("-HSM"));
}

KeyPtr key_of_jwk(const JwkMembers& members) {
  const auto bytes = [&members](std::string_view name) {
    return decode_any_base64(member_of(members, name)).value_or(std::string());
  };
  const std::string type = type_of_jwk(members);
  const bool is_private = members.count("d") != 0;
  KeyBuilder builder;
  if (type == "RSA") {
    builder.add_number(OSSL_PKEY_PARAM_RSA_N, bytes("n"));
    builder.add_number(OSSL_PKEY_PARAM_RSA_E, bytes("e"));
    if (is_private) builder.add_number(OSSL_PKEY_PARAM_RSA_D, bytes("d"));
    return builder.key("RSA", is_private);
  }
  const std::string curve = member_of(members, "crv");
  if (type != "EC" || curve.empty()) return nullptr;
  const std::string point = '\x04' + (curve == "P-256" ? coordinate_of_p256(bytes("x")) + coordinate_of_p256(bytes("y"))
                                                       : bytes("x") + bytes("y"));
  builder.add_point(curve.c_str(), point);
  if (is_private) builder.add_number(OSSL_PKEY_PARAM_PRIV_KEY, bytes("d"));
  return builder.key("EC", is_private);
}

KeyPtr key_of_point(const char* curve, std::string_view point) {
  KeyBuilder builder;
  builder.add_point(curve, point);
  return builder.key("EC", false);
}

}  // namespace inkmesh::access
