#include "sim/systems/programs/wire/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::sim::guest {
namespace {

// PostgreSQL takes the user from the startup message.
constexpr char kScramFirstBare[] = "n=,r=wringer";
constexpr int kMaxScramIterations = 1'000'000;

using ScramKey = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

const unsigned char* UnsignedBytes(Slice text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

ScramKey HmacOf(const ScramKey& key, Slice text) {
  ScramKey result{};
  HMAC(EVP_sha256(), key.data(), int(key.size()), UnsignedBytes(text),
       text.size(), result.data(), nullptr);
  return result;
}

}  // namespace

std::string ScramFirstMessage() { return absl::StrCat("n,,", kScramFirstBare); }

absl::StatusOr<std::string> ScramFinalMessage(Slice server_first,
                                              Slice password) {
  std::map<std::string, std::string> fields;
  for (const Slice field : absl::StrSplit(server_first, ','))
    fields.insert(std::pair<std::string, std::string>(
        absl::StrSplit(field, absl::MaxSplits('=', 1))));
  std::string salt;
  int iterations = 0;
  if (!absl::Base64Unescape(fields["s"], &salt) ||
      !absl::SimpleAtoi(fields["i"], &iterations) || iterations < 1 ||
      iterations > kMaxScramIterations) {
    return absl::DataLossError("the server's SCRAM message is malformed");
  }
  ScramKey salted{};
  PKCS5_PBKDF2_HMAC(password.data(), int(password.size()), UnsignedBytes(salt),
                    int(salt.size()), iterations, EVP_sha256(),
                    int(salted.size()), salted.data());
  const ScramKey client_key = HmacOf(salted, "Client Key");
  ScramKey stored_key{};
  SHA256(client_key.data(), client_key.size(), stored_key.data());
  const std::string without_proof = absl::StrCat("c=biws,r=", fields["r"]);
  const ScramKey signature = HmacOf(
      stored_key,
      absl::StrCat(kScramFirstBare, ",", server_first, ",", without_proof));
  std::string proof;
  for (std::size_t i = 0; i < signature.size(); ++i)
    proof.push_back(char(client_key[i] ^ signature[i]));
  return absl::StrCat(without_proof, ",p=", absl::Base64Escape(proof));
}

}  // namespace wringer::sim::guest
