#include "engine/server/deploy/certificates.h"

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/tasks.h"

namespace wringer::deploy {
namespace {

namespace fs = std::filesystem;

constexpr Slice kNewKeyFlags =
    "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";

// Strict clients, such as Python 3.13, demand these extensions (RFC 5280,
// section 4.2). The configuration file of openssl must not add others.
constexpr Slice kAuthorityExtensions =
    " -config /dev/null -addext basicConstraints=critical,CA:TRUE"
    " -addext keyUsage=critical,keyCertSign,cRLSign"
    " -addext subjectKeyIdentifier=hash";
constexpr Slice kNodeExtensions =
    " -config /dev/null -addext basicConstraints=critical,CA:FALSE"
    " -addext keyUsage=critical,digitalSignature"
    " -addext extendedKeyUsage=serverAuth,clientAuth";

// `words` is passed to a shell unquoted, so it must have no special characters.
absl::Status OpenSsl(const std::string& folder, Slice words) {
  const posix::ProcessResult ended = posix::RunProgram(
      {.argv = {"sh", "-c",
                absl::StrCat("umask 077; openssl ", words, " 2>openssl.log")},
       .working_dir = folder});
  if (ended.ok()) return absl::OkStatus();
  const absl::StatusOr<std::string> why =
      posix::ReadFile(folder + "/openssl.log");
  return absl::FailedPreconditionError(
      absl::StrCat("openssl failed to create a certificate in ", folder, ": ",
                   why.ok() ? *why : "is it installed?"));
}

// Returns the subjectAltName of the node's certificate. Clients compare it with
// the name of the server.
std::string SubjectAltName(const DeployedNode& node) {
  const std::string& address = node.options.listen.clients;
  const std::string host = address.substr(0, address.rfind(':'));
  const bool is_number =
      host.find_first_not_of("0123456789.") == std::string::npos;
  return absl::StrCat(is_number ? "IP:" : "DNS:", host);
}

}  // namespace

absl::Status AddAuthority(const std::string& authority) {
  std::error_code error;  // ignored: openssl reports a missing directory
  fs::create_directories(authority, error);
  // Two authorities in one file need different names.
  WR_ASSIGN_OR_RETURN(const std::string random,
                      posix::ReadFile("/dev/urandom", 4));
  WR_RETURN_IF_ERROR(OpenSsl(
      authority, absl::StrCat("req -x509 ", kNewKeyFlags, kAuthorityExtensions,
                              " -days 3650 -subj /CN=wringer-",
                              absl::BytesToHexString(random),
                              " -keyout next.key -out next.pem")));
  WR_ASSIGN_OR_RETURN(const std::string key,
                      posix::ReadFile(authority + "/next.key"));
  WR_ASSIGN_OR_RETURN(const std::string next,
                      posix::ReadFile(authority + "/next.pem"));
  const absl::StatusOr<std::string> old =
      posix::ReadFile(authority + "/ca.pem");
  if (!old.ok() && !absl::IsNotFound(old.status())) return old.status();
  // If the command ends between these two, repeating it repairs the directory.
  WR_RETURN_IF_ERROR(posix::ReplaceFile(authority + "/ca.key", key));
  WR_RETURN_IF_ERROR(
      posix::ReplaceFile(authority + "/ca.pem", next + old.value_or("")));
  fs::remove(authority + "/next.key", error);
  fs::remove(authority + "/next.pem", error);
  return absl::OkStatus();
}

absl::Status DropOldAuthorities(const std::string& authority) {
  const std::string file = authority + "/ca.pem";
  WR_ASSIGN_OR_RETURN(const std::string all, posix::ReadFile(file));
  return posix::ReplaceFile(file, all.substr(0, all.find("-----BEGIN", 1)));
}

absl::StatusOr<std::string> NewCertificate(const std::string& authority,
                                           const DeployedNode& node) {
  std::error_code error;
  if (!fs::exists(authority + "/ca.pem", error))
    WR_RETURN_IF_ERROR(AddAuthority(authority));
  const std::string& name = node.name;
  WR_RETURN_IF_ERROR(OpenSsl(
      authority,
      absl::StrCat("req ", kNewKeyFlags, kNodeExtensions, " -subj /CN=", name,
                   " -addext subjectAltName=", SubjectAltName(node),
                   " -keyout ", name, ".key -out ", name, ".csr")));
  WR_RETURN_IF_ERROR(OpenSsl(
      authority,
      absl::StrCat("x509 -req -in ", name,
                   ".csr -days 3650 -CA ca.pem -CAkey ca.key -CAcreateserial "
                   "-copy_extensions copy -out ",
                   name, ".pem")));
  std::string files;
  for (const auto& [made, as] : {std::pair(name + ".pem", "node.pem"),
                                 std::pair(name + ".key", "node.key"),
                                 std::pair(std::string("ca.pem"), "ca.pem")}) {
    WR_ASSIGN_OR_RETURN(const std::string text,
                        posix::ReadFile(absl::StrCat(authority, "/", made)));
    files += EncodeFileLine(as, text);
  }
  fs::remove(authority + "/" + name + ".key", error);  // only the node needs it
  return files;
}

}  // namespace wringer::deploy
