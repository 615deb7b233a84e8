// wringer deploy rotate: replaces the secret of the cluster, the certificates
// of its nodes, or their authority, while the nodes serve.
//
// All nodes first accept the new key, then all use it, and then all drop the
// old one. Any two nodes can connect after each single step, so the command can
// be interrupted anywhere and repeated.
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/server/deploy/certificates.h"
#include "engine/server/deploy/request.h"
#include "engine/server/deploy/tasks.h"
#include "engine/server/hex.h"

namespace wringer::deploy {
namespace {

// Returns when the node uses the keys in its directory, or does not run.
absl::Status Reload(const Deployment& deployment, std::size_t i) {
  const DeployedNode& node = deployment.nodes[i];
  WR_ASSIGN_OR_RETURN(const std::string reply,
                      deployment.RunOn(node, "order", {"GROUP RELOAD"}));
  if (reply == "+OK") return absl::OkStatus();
  const NodeState state = deployment.Inspect(i);
  if (state.formatted && state.pid == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      node.name,
      " failed to reload its keys: ", reply.empty() ? "no response" : reply));
}

// Gives each node the files that `files_of` returns for it (see
// EncodeFileLine).
absl::Status Distribute(
    const Deployment& deployment,
    absl::FunctionRef<absl::StatusOr<std::string>(const DeployedNode&)>
        files_of) {
  for (std::size_t i = 0; i < deployment.nodes.size(); ++i) {
    const DeployedNode& node = deployment.nodes[i];
    WR_ASSIGN_OR_RETURN(const std::string files, files_of(node));
    WR_RETURN_IF_ERROR(deployment.RunOn(node, "certify", {}, files).status());
    WR_RETURN_IF_ERROR(Reload(deployment, i));
  }
  return absl::OkStatus();
}

absl::Status RotateSecret(const Request& request) {
  const Deployment& deployment = request.deployment;
  WR_ASSIGN_OR_RETURN(const std::string random,
                      posix::ReadFile("/dev/urandom", 32));
  const std::string fresh = absl::BytesToHexString(random) + "\n";
  // A node proves itself with the first line of its file, and accepts all.
  for (const bool uses_it : {false, true}) {
    WR_RETURN_IF_ERROR(Distribute(
        deployment,
        [&](const DeployedNode& node) -> absl::StatusOr<std::string> {
          WR_ASSIGN_OR_RETURN(const std::string pattern,
                              deployment.RunOn(node, "pattern"));
          const std::pair<Slice, Slice> files = absl::StrSplit(pattern, '\n');
          const std::string old = absl::StrCat(
              absl::StripAsciiWhitespace(FromHex(files.second)), "\n");
          return EncodeFileLine("secret", uses_it ? fresh + old : old + fresh);
        }));
  }
  WR_RETURN_IF_ERROR(Distribute(deployment, [&](const DeployedNode&) {
    return EncodeFileLine("secret", fresh);
  }));
  request.print_progress(
      "  all nodes have a new secret, and reject the old one\n");
  return absl::OkStatus();
}

// Makes all nodes trust exactly the authorities of the deployment.
absl::Status DistributeAuthorities(const Deployment& deployment) {
  WR_ASSIGN_OR_RETURN(const std::string all,
                      posix::ReadFile(deployment.authority_dir + "/ca.pem"));
  return Distribute(deployment, [&](const DeployedNode&) {
    return EncodeFileLine("ca.pem", all);
  });
}

absl::Status RotateAuthority(const Request& request) {
  const Deployment& deployment = request.deployment;
  WR_RETURN_IF_ERROR(AddAuthority(deployment.authority_dir));
  WR_RETURN_IF_ERROR(DistributeAuthorities(deployment));
  request.print_progress(absl::StrCat(
      "  the nodes trust both the old and the new authority; ",
      deployment.authority_dir,
      "/ca.pem has both\n  give this file to all clients, and then: ",
      request.CommandFor("rotate"), " certificates\n"));
  return absl::OkStatus();
}

absl::Status RotateCertificates(const Request& request) {
  const Deployment& deployment = request.deployment;
  // `rotate authority` may have been interrupted.
  WR_RETURN_IF_ERROR(DistributeAuthorities(deployment));
  WR_RETURN_IF_ERROR(Distribute(deployment, [&](const DeployedNode& node) {
    return NewCertificate(deployment.authority_dir, node);
  }));
  WR_RETURN_IF_ERROR(DropOldAuthorities(deployment.authority_dir));
  WR_RETURN_IF_ERROR(DistributeAuthorities(deployment));
  request.print_progress(
      "  all nodes have new certificates, and trust only their authority\n");
  return absl::OkStatus();
}

}  // namespace

Outcome Rotate(const Request& request) {
  const Deployment& deployment = request.deployment;
  const auto rotate = request.rotation_target == "secret" ? RotateSecret
                      : request.rotation_target == "certificates"
                          ? RotateCertificates
                      : request.rotation_target == "authority" ? RotateAuthority
                                                               : nullptr;
  if (rotate == nullptr) {
    return request.Refuse(
        "deploy rotate requires one of: secret, certificates, authority",
        absl::StrCat("for example: ", request.CommandFor("rotate"), " secret"));
  }
  if (rotate != RotateSecret && deployment.authority_dir.empty()) {
    return request.Refuse(
        "this cluster's certificates were not created by `deploy`",
        "replace your own certificate files on each machine, and send SIGHUP");
  }
  if (RejectWhileChanging(request)) return Outcome::kRefused;
  // A node that missed the change could never connect again.
  for (std::size_t i = 0; i < deployment.nodes.size(); ++i) {
    const absl::Status ready = Reload(deployment, i);
    if (ready.ok()) continue;
    return request.Refuse(
        ready.message(),
        "every node must be reachable, have its directory, and either run this "
        "version or be stopped: use `up`, `restart` "
        "or `replace` first");
  }
  const absl::Status done = rotate(request);
  if (done.ok()) return Outcome::kDone;
  request.PrintError(done.message(), "repeat the command");
  return Outcome::kUnhealthy;
}

}  // namespace wringer::deploy
