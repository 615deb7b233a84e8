// Proves that a process knows the secret of its cluster, without sending it.
#ifndef WR_ENGINE_POSIX_PROOF_H_
#define WR_ENGINE_POSIX_PROOF_H_

#include <cstddef>
#include <string>

#include "engine/base/slice.h"

namespace wringer::posix {

inline constexpr std::size_t kProofBytes = 32;

// HMAC-SHA256 of `text` with `secret` as the key.
std::string ProofOf(Slice secret, Slice text);
// Compares in constant time, so that an attacker cannot guess a proof byte by
// byte from the timing.
bool SameProof(Slice a, Slice b);

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_PROOF_H_
