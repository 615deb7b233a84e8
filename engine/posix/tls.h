// TLS for a socket, using OpenSSL. This code only encrypts and decrypts
// buffers; Socket does the I/O.
#ifndef WR_ENGINE_POSIX_TLS_H_
#define WR_ENGINE_POSIX_TLS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

struct ssl_ctx_st;  // OpenSSL types
struct ssl_st;

namespace wringer::posix {

// The certificate and key of this process, and the authority that it trusts.
class TlsContext {
 public:
  // Names of PEM files.
  struct Files {
    std::string certificate{};  // this node's certificate and its chain
    std::string key{};
    std::string authority{};  // the CA that signs the nodes' certificates
  };
  // An error names the file and the reason.
  static absl::StatusOr<std::shared_ptr<TlsContext>> Create(const Files& files);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // Streams that exist already keep their certificate.
  void Swap(TlsContext* other) { std::swap(context_, other->context_); }
  // When the certificate expires, in seconds of Unix time.
  std::int64_t Expiry() const;

 private:
  friend class TlsStream;
  explicit TlsContext(ssl_ctx_st* context) : context_(context) {}
  ssl_ctx_st* context_;
};

class TlsStream {
 public:
  enum class Role : std::uint8_t {
    kServer,  // serves clients, which need no certificate
    // Between nodes: each side must show a certificate signed by the authority.
    kAcceptingPeer,
    kConnectingPeer,
  };
  TlsStream(std::shared_ptr<const TlsContext> context, Role role);
  ~TlsStream();
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Decrypts the received bytes and passes the plaintext to `give`, which must
  // not destroy the stream. After an error, send output() and close.
  absl::Status DecryptInput(Slice arrived, absl::FunctionRef<void(Slice)> give);
  // True once the handshake is done. Nothing can be encrypted before that.
  bool handshake_done() const;
  // Bytes that are equal at both ends of this connection, and different for
  // every other connection (RFC 9266). REQUIRES: handshake_done().
  std::string ChannelBinding() const;
  // True once the other side has sent TLS close_notify.
  bool peer_closed() const { return peer_closed_; }
  // Encrypts a prefix of `plain`, and returns the length of that prefix.
  std::size_t Encrypt(Slice plain);
  // Queues TLS close_notify once. Does nothing before the handshake is done.
  void SendCloseNotify();

  // The encrypted bytes to send next. Call ConsumeOutput() with the number of
  // bytes that were sent.
  Slice output() const { return Slice(output_).substr(output_offset_); }
  void ConsumeOutput(std::size_t bytes);

 private:
  void DrainOutput();
  absl::Status CheckSslResult(int result);

  const std::shared_ptr<const TlsContext> context_;
  ssl_st* const ssl_;
  bool peer_closed_ = false;
  bool close_notify_sent_ = false;
  std::string output_;
  std::size_t output_offset_ = 0;
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_TLS_H_
