#include "access/key_file.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <openssl/crypto.h>
#include <openssl/pkcs12.h>
#include <openssl/pkcs7.h>

#include "access/encoding.h"
#include "access/jwk.h"
#include "base/json_scanner.h"
#include "base/unicode_text.h"

namespace inkmesh::access {
namespace {

using namespace std::string_view_literals;

/// Enough for a certificate in a JWK in a JWKS that is stored as base64.
constexpr unsigned kNestingMax = 8;
constexpr unsigned kJsonDepthMax = 16;
/// Shorter base64 cannot be a key.
constexpr std::size_t kEncodedBytesMin = 40;

constexpr const char* kWithPassword =
    "a private key with a password. Write it without one: openssl pkey -in FILE -out NEW_FILE";
constexpr const char* kDamaged = "a key or certificate that is damaged or cut off. Copy it again";
constexpr const char* kSshPublic = "a public key in the format of SSH. Convert it: ssh-keygen -e -m PKCS8 -f FILE";

/// A form that is recognized by a piece of its text, and is not read.
struct OtherForm {
  std::string_view mark;
  bool is_public;
  const char* description;
};
constexpr std::array<OtherForm, 14> kOtherForms = {{
    {"BEGIN OPENSSH PRIVATE KEY", false,
     "a private key in the format of SSH. Convert a copy of an RSA or ECDSA key: ssh-keygen -p -m PKCS8 -f COPY"},
    {"PuTTY-User-Key-File", false, "a private key of PuTTY. Export it as PEM with puttygen"},
    {"BEGIN SSH2 PUBLIC KEY", true,
     "a public key in the format of SSH2. Convert it: ssh-keygen -i -f FILE > ssh.pub && ssh-keygen -e -m PKCS8 -f "
     "ssh.pub"},
    // The beginnings of RSA, ECDSA, Ed25519 and security keys in the base64 of SSH.
    {"AAAAB3NzaC1", true, kSshPublic},
    {"AAAAE2VjZHNh", true, kSshPublic},
    {"AAAAC3NzaC1", true, kSshPublic},
    {"AAAAGnNrLXNz", true, kSshPublic},
    {"AAAAInNrLWVj", true, kSshPublic},
    {"</D>", false, "a private key in the XML of .NET. Export it as PEM"},
    {"RSAKeyValue>", true, "a public key in the XML of .NET. Export it as PEM"},
    {"Public-Key: (", true, "the description of a public key. Run openssl without -text and -noout"},
    {"BEGIN PGP PUBLIC", true, "a public key of PGP. Make a key with openssl genpkey"},
    {"BEGIN PGP PRIVATE", false, "a private key of PGP. Make a key with openssl genpkey"},
    {"\"jwks_uri\"", true, "the configuration of an OpenID provider. Download the file that its jwks_uri names"},
}};

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool is_of_base64(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || contains("+/-_", {&c, 1});
}

/// Without white space, and without the `\n` and `\r` that stand for line breaks in environment variables and JSON.
std::string unwrapped(std::string_view text) {
  std::string line;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\\') {
      if (text.substr(at + 1, 1) == "n" || text.substr(at + 1, 1) == "r") ++at;
    } else if (text.substr(at, 2) == "\xC2\xA0") {  // a no-break space
      ++at;
    } else if (!is_space(text[at])) {
      line += text[at];
    }
  }
  return line;
}

/// Base64 that may be cut off anywhere.
std::string decoded_start(std::string_view base64) {
  return decode_any_base64(base64.substr(0, base64.size() - (base64.size() % 4 == 1 ? 1 : 0))).value_or("");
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

/// True if the bytes have the algorithm of an RSA or P-256 key, with the bit string of a public key behind it.
bool has_start_of_public_key(std::string_view der) {
  return contains(der, "\x2A\x86\x48\x86\xF7\x0D\x01\x01\x01\x05\x00\x03"sv) ||
         contains(der, "\x2A\x86\x48\xCE\x3D\x03\x01\x07\x03"sv);
}

class KeyReader {
 public:
  /// `id`: for the keys that are found and have no id of their own.
  void read(std::string_view bytes, const std::string& id, unsigned nesting) {
    if (nesting > kNestingMax || read_der(bytes, id)) return;
    const std::string text = as_utf8(bytes);
    if (read_json(text, nesting)) return;
    if (contains(unwrapped(text), "\":\"-----BEGIN")) {
      return note("keys or certificates in a text that is not valid JSON. Download it again",
                  !contains(text, "PRIVATE"));
    }
    // Both, because a file may have PEM beside another form. The other form explains more than "damaged".
    const bool has_other_form = read_other_form(text);
    if (!read_pem(text, id) && !has_other_form) read_encoded(text, id, nesting);
  }

  KeyFile take() {
    return std::move(file_);
  }

 private:
  void note(const std::string& unusable, bool is_public) {
    if (file_.unusable.empty()) file_.unusable = unusable;
    file_.has_unusable_public_key = file_.has_unusable_public_key || is_public;
  }
  static void add(std::vector<FoundKey>& keys, FoundKey&& key) {
    if (key.key) keys.push_back(std::move(key));
  }
  void add_key_of(const CertificatePtr& certificate, const std::string& id) {
    add(file_.public_keys, {KeyPtr(X509_get_pubkey(certificate.get())), id, {}});
  }

  /// `is_in_chain`: the key of a certificate is not added.
  bool read_der(std::string_view der, const std::string& id, bool is_in_chain = false) {
    constexpr std::size_t point_bytes = 65;
    if (der.size() == point_bytes && der.front() == '\x04' && key_of_point("P-256", der)) {
      add(file_.public_keys, {key_of_point("P-256", der), id, {}});
    } else if (der.substr(0, 1) != "\x30") {  // every other form is a SEQUENCE of ASN.1
      return false;
    } else if (CertificatePtr certificate = take_certificate(der)) {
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
      return read_unusable_der(der);
    }
    return true;
  }

  bool read_unusable_der(std::string_view der) {
    if (from_der<X509_SIG_free>(der, d2i_X509_SIG)) {
      note(kWithPassword, false);
    } else if (from_der<PKCS12_free>(der, d2i_PKCS12)) {
      note("a PKCS#12 archive. Extract its certificates and its key: openssl pkcs12 -in FILE -noenc -out NEW_FILE",
           false);
    } else if (from_der<PKCS7_free>(der, d2i_PKCS7)) {
      note(
          "a PKCS#7 bundle. Extract its certificates: openssl pkcs7 -print_certs -in FILE (with -inform DER if it is "
          "binary)",
          true);
    } else if (from_der<X509_REQ_free>(der, d2i_X509_REQ)) {
      note("a certificate request. Use the certificate that was issued for it", true);
    } else if (has_start_of_public_key(der)) {
      note(kDamaged, true);
    } else {
      return false;
    }
    return true;
  }

  bool read_other_form(std::string_view text) {
    const auto* form = std::find_if(kOtherForms.begin(), kOtherForms.end(),
                                    [text](const OtherForm& each) { return contains(text, each.mark); });
    if (form == kOtherForms.end()) return false;
    note(form->description, form->is_public);
    return true;
  }

  /// OpenSSL's own reader needs the line breaks, which get lost in environment variables and forms.
  bool read_pem(std::string_view text, const std::string& id) {
    constexpr std::string_view begin = "-----BEGIN";
    if (!contains(text, begin)) return false;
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
    return true;
  }

  /// `block`: begins with the label, such as " PUBLIC KEY-----".
  void read_pem_block(std::string_view block, const std::string& id) {
    constexpr std::string_view dashes = "-----";
    const std::string_view label = block.substr(0, block.find(dashes));
    block.remove_prefix(std::min(block.size(), label.size() + dashes.size()));
    const std::size_t end = block.find("-----END");
    if (contains(label, "PARAMETERS") || contains(label, "CRL")) return;
    if (contains(block.substr(0, end), "ENCRYPTED")) return note(kWithPassword, false);
    const auto der = end == std::string_view::npos ? std::nullopt : decode_any_base64(unwrapped(block.substr(0, end)));
    const std::size_t certificates_before = file_.certificates.size();
    if (!der || !read_der(*der, id, true)) note(kDamaged, !contains(label, "PRIVATE"));
    const bool is_certificate = contains(label, "CERTIFICATE") && !contains(label, "REQUEST");
    if (is_certificate && file_.certificates.size() == certificates_before) file_.has_damaged_certificate = true;
  }

  /// Tries each run of base64 or hex, so that quotes, `NAME=` and XML around it do not matter.
  void read_encoded(std::string_view text, const std::string& id, unsigned nesting) {
    const std::string line = unwrapped(text);
    for (auto end = line.begin(); end != line.end();) {
      const auto begin = std::find_if(end, line.end(), is_of_base64);
      end = std::find_if_not(begin, line.end(), is_of_base64);
      if (static_cast<std::size_t>(end - begin) >= kEncodedBytesMin) read_run(std::string(begin, end), id, nesting);
    }
    if (has_node_key(line)) {
      note("the public key of a node, which belongs in the cluster file", true);
    } else if (contains(line, "kty\"") || contains(line, "kty'") || contains(line, "kty:")) {
      const bool is_pair = contains(line, "RSA") || contains(line, "crv");
      if (is_pair) note("a JSON Web Key that is not valid JSON. Download it again", true);
    }
  }

  void read_run(const std::string& run, const std::string& id, unsigned nesting) {
    std::string bytes(run.size() / 2, '\0');
    auto* const out = reinterpret_cast<unsigned char*>(bytes.data());
    const bool is_hex = OPENSSL_hexstr2buf_ex(out, bytes.size(), nullptr, run.c_str(), '\0') == 1;
    read(is_hex ? bytes : decoded_start(run), id, nesting + 1);
    // A title or a damaged BEGIN line may stand before the key. DER of RSA keys and of P-256 keys begins with these.
    const std::size_t start = std::min(run.find("MII"), run.find("MFkw"));
    if (start != 0 && start != std::string::npos && file_.public_keys.empty() && file_.private_keys.empty()) {
      read_der(decoded_start(run.substr(start)), id);
    }
  }

  bool read_json(std::string_view text, unsigned nesting) {
    JsonScanner scanner(text, kJsonDepthMax);
    JsonSlice value;
    if (!scanner.value(value) || !scanner.end() || value.kind == JsonKind::number) return false;
    read_value(value, {}, nesting);
    if (file_.public_keys.empty() && contains(text, "\"jwks_uri\"")) read_other_form(text);
    return true;
  }

  /// `name`: of the member that has this value.
  void read_value(const JsonSlice& value, const std::string& name, unsigned nesting) {
    if (nesting > kNestingMax) return;
    if (value.kind == JsonKind::string) {
      const std::string text = json_unescape(value.text).value_or("");
      // Firebase and Google name each certificate by its kid.
      if (text.size() >= kEncodedBytesMin) read(text, contains(text, "BEGIN CERTIFICATE") ? name : "", nesting + 1);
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
      if (secret) file_.secrets.push_back(*secret);
      return;
    }
    const bool is_private = members.count("d") != 0;
    KeyPtr key = key_of_jwk(members);
    if (!key && !is_private) key = key_of_chain(members["x5c"]);
    if (!key) {
      const bool is_known = type == "RSA" || type == "EC";
      return note(is_known ? "a JSON Web Key with a field that is missing or wrong. Download it again"
                           : "a JSON Web Key that is neither RSA nor EC. Let the issuer sign with RS256 or ES256",
                  !is_private);
    }
    const bool signs = is_for_signatures(members);
    add(is_private ? file_.private_keys : file_.public_keys,
        {std::move(key), members["kid"], signs ? members["alg"] : "encryption"});
  }

  /// The key of the first certificate in a JSON list; null if there is none. The others are those of issuers.
  static KeyPtr key_of_chain(std::string_view json) {
    JsonScanner list(json, kJsonDepthMax);
    JsonSlice first;
    if (!list.begin_array() || !list.next_element() || !list.value(first) || first.kind != JsonKind::string)
      return nullptr;
    const std::string der = decode_any_base64(json_unescape(first.text).value_or("")).value_or("");
    const CertificatePtr certificate = from_der<X509_free>(der, d2i_X509);
    return KeyPtr(certificate ? X509_get_pubkey(certificate.get()) : nullptr);
  }

  KeyFile file_;
};

}  // namespace

bool KeyFile::is_public() const {
  const bool has_public = !public_keys.empty() || !certificates.empty() || has_unusable_public_key;
  return has_public && private_keys.empty() && secrets.empty();
}

std::string KeyFile::description() const {
  if (!unusable.empty()) return unusable;
  if (!private_keys.empty()) return "a private key";
  if (!certificates.empty()) return "a certificate";
  if (!public_keys.empty()) return "a public key";
  return secrets.empty() ? "neither a key nor a certificate" : "a secret for HS256";
}

KeyFile parse_key_file(std::string_view contents) {
  const OwnErrors none_left;
  KeyReader reader;
  reader.read(contents, {}, 0);
  return reader.take();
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
