// Certificates for the nodes of a deployment on several machines.
#ifndef WR_ENGINE_SERVER_DEPLOY_CERTIFICATES_H_
#define WR_ENGINE_SERVER_DEPLOY_CERTIFICATES_H_

#include <string>

#include "absl/status/statusor.h"
#include "engine/server/deploy/deployment.h"

namespace wringer::deploy {

// Creates a key and a certificate, valid for ten years, with the program
// openssl. The signing certificate authority is created on first use and stays
// in the directory `authority`. Anyone who can read that directory can create
// certificates for new members. Returns the input of the task `certify`
// (tasks.h), which stores node.pem, node.key and ca.pem in the node's
// directory.
absl::StatusOr<std::string> NewCertificate(const std::string& authority,
                                           const DeployedNode& node);

// Creates a new authority, which signs all later certificates. ca.pem then has
// its certificate, followed by those of the earlier authorities.
absl::Status AddAuthority(const std::string& authority);
// Leaves only the newest authority in ca.pem.
absl::Status DropOldAuthorities(const std::string& authority);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_CERTIFICATES_H_
