#include "access/key_file.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <openssl/crypto.h>

#include "access/encoding.h"
#include "access/jwk.h"
#include "base/json_scanner.h"
#include "base/text.h"
#include "base/unicode_text.h"

namespace inkmesh::access {
namespace {

using namespace std::string_view_literals;

/// Enough for a certificate in a JSON object that is stored as base64.
constexpr unsigned kNestingMax = 6;
constexpr unsigned kJsonDepthMax = 16;
/// An Ed25519 public key has 44 bytes.
constexpr std::size_t kDerBytesMin = 40;

constexpr std::array kKeyMarks = {
    "-----BEGIN"sv, "RSAKeyValue>"sv, "Public-Key:"sv,  // PEM, .NET's XML, OpenSSL's text
    "ssh-rsa"sv, "ssh-dss"sv, "ssh-ed25519"sv, "ecdsa-sha2-"sv, "\"jwks_uri\""sv, "\"crv\""sv, "\"AQAB\""sv,
    // In DER: the identifiers of RSA, EC and Ed25519, and the start of a modulus of 2048, 3072 or 4096 bits.
    "\x2A\x86\x48\x86\xF7\x0D\x01"sv, "\x2A\x86\x48\xCE\x3D"sv, "\x06\x03\x2B\x65\x70"sv, "\x0A\x02\x82\x01\x01\x00"sv,
    "\x8A\x02\x82\x01\x81\x00"sv, "\x0A\x02\x82\x02\x01\x00"sv};

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// Ignores white space, and the `\n` and `\r` that stand for line breaks in environment variables.
std::optional<std::string> decode_lines(std::string_view base64) {
  std::string line(base64);
  for (const char* space : {"\\n", "\\r", "\n", "\r", "\t", " "})
    line = replace_all(std::move(line), space, "");
  return decode_any_base64(line);
}

/// True if the text has a key as inkmesh keygen prints it: 32 bytes in base64 behind the prefix.
bool has_node_key(std::string_view text) {
  constexpr std::string_view prefix = "ed25519:";
  constexpr std::size_t digits = 43;
  const std::size_t at = text.find(prefix);
  return at != std::string_view::npos && text.find('=', at) == at + prefix.size() + digits;
}

/// `decode`: one of OpenSSL's d2i functions. Null: the bytes do not begin with such an object.
template <auto Free, typename Decode>
auto from_der(std::string_view der, Decode decode) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  auto* const object = decode(nullptr, &at, static_cast<long>(der.size()));
  return std::unique_ptr<std::remove_pointer_t<decltype(object)>, Freed<Free>>(object);
}

/// Removes a certificate from the beginning of `der`. Null: there is none. In `BEGIN TRUSTED CERTIFICATE` it is followed by the
/// purposes for which it is trusted or rejected.
CertificatePtr take_certificate(std::string_view& der) {
  const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
  for (const auto decode : {d2i_X509_AUX, d2i_X509}) {
    const unsigned char* end = begin;
    if (CertificatePtr certificate{decode(nullptr, &end, static_cast<long>(der.size()))}) {
      der.remove_prefix(static_cast<std::size_t>(end - begin));
      return certificate;
    }
  }
  return nullptr;
}

/// PKCS#1, as in `BEGIN RSA PUBLIC KEY`.
EVP_PKEY* d2i_rsa_public_key(EVP_PKEY** key, const unsigned char** at, long size) {
  return d2i_PublicKey(EVP_PKEY_RSA, key, at, size);
}

class KeyReader {
 public:
  /// `id`: for the keys that are found and have no id of their own.
  void read(std::string_view bytes, const std::string& id, unsigned nesting) {
    if (nesting > kNestingMax || bytes.empty() || read_der(bytes, id)) return;
    const std::string text = as_utf8(bytes);
    JsonScanner scanner(text, kJsonDepthMax);
    if (JsonSlice value; scanner.value(value) && scanner.end()) return read_value(value, {}, nesting);
    // A damaged JSON object of certificates would pass for a chain, of which only the first key counts.
    if (contains(text, "-----BEGIN") && text[text.find_first_not_of(" \t\r\n")] != '{') return read_pem(text, id);
    if (const auto decoded = decode_lines(text)) read(*decoded, id, nesting + 1);
  }

  KeyFile take() {
    return std::move(file_);
  }

 private:
  void note(const std::string& unusable) {
    if (file_.unusable.empty()) file_.unusable = unusable;
  }
  static void add(std::vector<FoundKey>& keys, FoundKey&& key) {
    if (key.key) keys.push_back(std::move(key));
  }
  void add_key_of(const CertificatePtr& certificate, const std::string& id) {
    add(file_.public_keys, {KeyPtr(X509_get_pubkey(certificate.get())), id, {}});
  }

  /// `is_in_chain`: the key of a certificate is not added.
  bool read_der(std::string_view der, const std::string& id, bool is_in_chain = false) {
    // Each form is a SEQUENCE of ASN.1, and OpenSSL is slow to refuse other bytes.
    if (der.size() < kDerBytesMin || der.front() != '\x30') return false;
    if (CertificatePtr certificate = take_certificate(der)) {
      if (!is_in_chain) add_key_of(certificate, id);
      for (; certificate; certificate = take_certificate(der))
        file_.certificates.push_back(std::move(certificate));
    } else if (KeyPtr general = from_der<EVP_PKEY_free>(der, d2i_PUBKEY)) {
      add(file_.public_keys, {std::move(general), id, {}});
    } else if (KeyPtr rsa = from_der<EVP_PKEY_free>(der, d2i_rsa_public_key)) {
      add(file_.public_keys, {std::move(rsa), id, {}});
    } else if (KeyPtr secret = from_der<EVP_PKEY_free>(der, d2i_AutoPrivateKey)) {
      add(file_.private_keys, {std::move(secret), id, {}});
    } else {
      return false;
    }
    return true;
  }

  /// OpenSSL's own reader needs the line breaks, which get lost in environment variables and forms.
  void read_pem(std::string_view text, const std::string& id) {
    constexpr std::string_view begin = "-----BEGIN";
    const std::size_t keys_before = file_.public_keys.size();
    const std::size_t certificates_before = file_.certificates.size();
    for (std::size_t at = 0; (at = text.find(begin)) != std::string_view::npos;) {
      const std::string_view before = text.substr(0, at);
      const std::size_t last = before.find_last_not_of(" \t");
      text.remove_prefix(at + begin.size());
      const bool is_comment = last != std::string_view::npos && before[last] == '#';
      if (!is_comment) read_pem_block(text.substr(0, text.find(begin)), id);
    }
    if (file_.public_keys.size() == keys_before && file_.certificates.size() > certificates_before) {
      add_key_of(file_.certificates[certificates_before], id);
    }
  }

  /// `block`: begins with the label, such as " PUBLIC KEY-----".
  void read_pem_block(std::string_view block, const std::string& id) {
    constexpr std::string_view dashes = "-----";
    const std::string_view label = block.substr(0, block.find(dashes));
    block.remove_prefix(std::min(block.size(), label.size() + dashes.size()));
    const std::size_t end = block.find("-----END");
    if (contains(label, "PARAMETERS") || contains(label, "CRL")) return;
    const auto der = end == std::string_view::npos ? std::nullopt : decode_lines(block.substr(0, end));
    if (der && read_der(*der, id, true)) return;
    // A damaged label may run into the key.
    const std::string_view shown = trim(label.substr(0, label.find_first_not_of(" ABCDEFGHIJKLMNOPQRSTUVWXYZ")));
    note("a block BEGIN " + std::string(shown) + " that is damaged, cut off, encrypted or of an unsupported format");
    if (ends_with(shown, "CERTIFICATE")) file_.has_damaged_certificate = true;
  }

  /// `name`: of the member that has this value.
  void read_value(const JsonSlice& value, const std::string& name, unsigned nesting) {
    if (nesting > kNestingMax) return;
    if (value.kind == JsonKind::string) {
      const std::string text = json_unescape(value.text).value_or("");
      // Firebase and Google name each certificate by its kid.
      read(text, contains(text, "BEGIN CERTIFICATE") ? name : "", nesting + 1);
    } else if (value.kind == JsonKind::array) {
      JsonScanner list(value.text, kJsonDepthMax);
      list.begin_array();
      for (JsonSlice element; list.next_element() && list.value(element);)
        read_value(element, {}, nesting + 1);
    } else if (value.kind == JsonKind::object) {
      read_object(value.text, nesting);
    }
  }

  template <typename OnMember>
  static void for_each_member(std::string_view object, const OnMember& on_member) {
    JsonScanner scanner(object, kJsonDepthMax);
    scanner.begin_object();
    JsonSlice value;
    for (std::string_view key; scanner.next_member(key) && scanner.value(value);)
      on_member(json_unescape(key).value_or(""), value);
  }

  void read_object(std::string_view object, unsigned nesting) {
    JwkMembers members;
    for_each_member(
        object, [&members](const std::string& name, const JsonSlice& value) { add_jwk_member(members, name, value); });
    if (members.count("kty") != 0) return read_jwk(members);
    for_each_member(object,
                    [&](const std::string& name, const JsonSlice& value) { read_value(value, name, nesting + 1); });
  }

  void read_jwk(JwkMembers& members) {
    const std::string type = type_of_jwk(members);
    if (type == "oct") {
      const auto secret = decode_any_base64(members["k"]);
      if (secret && !secret->empty()) file_.secrets.push_back(*secret);
      return;
    }
    const bool is_private = members.count("d") != 0;
    KeyPtr key = key_of_jwk(members);
    if (!key) return note("a JSON Web Key that is neither RSA nor EC, or has a field that is missing or wrong");
    const bool signs = is_for_signatures(members);
    add(is_private ? file_.private_keys : file_.public_keys,
        {std::move(key), members["kid"], signs ? members["alg"] : "encryption"});
  }

  KeyFile file_;
};

}  // namespace

std::string KeyFile::description() const {
  if (!unusable.empty()) return unusable;
  if (!private_keys.empty()) return "a private key";
  if (!certificates.empty()) return "a certificate";
  if (!public_keys.empty()) return "a public key";
  if (!secrets.empty()) return "a secret for HS256";
  return "neither a key nor a certificate in PEM, DER or valid JSON. Convert other formats, such as PKCS#12 and SSH's, "
         "to PEM";
}

KeyFile parse_key_file(std::string_view contents) {
  const OwnErrors none_left;
  KeyReader reader;
  reader.read(contents, {}, 0);
  return reader.take();
}

bool resembles_key(std::string_view contents) {
  constexpr std::size_t run_bytes_min = 20;
  constexpr const char* digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_";
  const OwnErrors none_left;
  const std::string text = as_utf8(contents);
  const auto has = [&](std::string_view mark) { return contains(contents, mark) || contains(text, mark); };
  const bool has_jwk = (has("kty\"") || has("kty'") || has("kty:")) && (has("RSA") || has("crv"));
  if (has_jwk || has_node_key(text) || std::any_of(kKeyMarks.begin(), kKeyMarks.end(), has)) return true;
  if (from_der<EVP_PKEY_free>(contents, d2i_PUBKEY) || from_der<EVP_PKEY_free>(contents, d2i_rsa_public_key))
    return true;
  if (contents.size() == 65 && contents.front() == '\x04' && key_of_point("P-256", contents)) return true;
  // Each run of hex or base64, so that quotes, `NAME=` and XML around it do not matter. Decoding shortens it, which ends the recursion.
  for (std::size_t at = 0, end = 0; (at = text.find_first_of(digits, end)) != std::string::npos;) {
    end = std::min(text.find_first_not_of(digits, at), text.size());
    if (end - at < run_bytes_min) continue;
    const std::string run = text.substr(at, end - at);
    std::string bytes(run.size() / 2, '\0');
    if (OPENSSL_hexstr2buf_ex(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), nullptr, run.c_str(),
                              '\0') != 1)
      bytes = decode_any_base64(run.substr(0, run.size() - (run.size() % 4 == 1 ? 1 : 0))).value_or("");
    if (resembles_key(bytes)) return true;
  }
  return false;
}

std::string shown_path(const std::string& path) {
  constexpr std::size_t secret_bytes_min = 32;
  // Base64 has slashes, too. But a relative path seldom has both digits and capitals, and no extension.
  const auto has = [&path](const char* any) { return path.find_first_of(any) != std::string::npos; };
  const bool is_encoded = has("+=") || (path[0] != '/' && has("0123456789") && has("ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
  const std::string name = is_encoded ? path : path.substr(path.rfind('/') + 1);
  const bool may_be_secret = has("\n\"") || (name.size() >= secret_bytes_min && !contains(name, "."));
  return may_be_secret ? "a file whose name looks like a secret (save the secret in a file, and name that)" : path;
}

std::string curve_of(const EVP_PKEY* key) {
  const OwnErrors none_left;
  std::array<char, 64> name{};
  return EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) == 1 ? name.data() : "";
}

std::string describe(const EVP_PKEY* key) {
  const std::string curve = curve_of(key);
  const char* const type = EVP_PKEY_get0_type_name(key);
  return "a " + std::to_string(EVP_PKEY_get_bits(key)) + "-bit " + (type == nullptr ? "unknown" : type) + " key" +
         (curve.empty() ? "" : " on the curve " + curve);
}

}  // namespace inkmesh::access
