#include "engine/posix/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace wringer::posix {
namespace {

// The maximum size of a TLS record.
constexpr std::size_t kRecordBytes = 16 << 10;

// Returns the text of the oldest error in this thread's OpenSSL error queue,
// and clears the queue.
std::string OpenSslError() {
  std::array<char, 256> text{};
  const unsigned long error = ::ERR_get_error();
  ::ERR_clear_error();
  if (error == 0) return "unknown reason";
  ::ERR_error_string_n(error, text.data(), text.size());
  return text.data();
}

}  // namespace

absl::StatusOr<std::shared_ptr<TlsContext>> TlsContext::Create(
    const Files& files) {
  std::shared_ptr<TlsContext> made(
      new TlsContext(::SSL_CTX_new(::TLS_method())));
  ssl_ctx_st* const context = made->context_;
  WR_CHECK(context != nullptr);
  ::SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  // A buffer may move between two attempts to encrypt it.
  ::SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_ENABLE_PARTIAL_WRITE |
                                  SSL_MODE_RELEASE_BUFFERS);
  const auto refuse = [](Slice option, const std::string& file) {
    return absl::InvalidArgumentError(
        absl::StrCat(option, " = \"", file, "\": ", OpenSslError()));
  };
  if (::SSL_CTX_use_certificate_chain_file(context,
                                           files.certificate.c_str()) != 1) {
    return refuse("tls.certificate", files.certificate);
  }
  if (::SSL_CTX_use_PrivateKey_file(context, files.key.c_str(),
                                    SSL_FILETYPE_PEM) != 1 ||
      ::SSL_CTX_check_private_key(context) != 1) {
    return refuse("tls.key", files.key);
  }
  if (!files.authority.empty() &&
      ::SSL_CTX_load_verify_locations(context, files.authority.c_str(),
                                      nullptr) != 1) {
    return refuse("tls.authority", files.authority);
  }
  return made;
}

TlsContext::~TlsContext() { ::SSL_CTX_free(context_); }

std::int64_t TlsContext::Expiry() const {
  const X509* const certificate = ::SSL_CTX_get0_certificate(context_);
  std::tm end{};
  if (::ASN1_TIME_to_tm(::X509_get0_notAfter(certificate), &end) != 1) return 0;
  return std::max<std::int64_t>(0, ::timegm(&end));
}

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, Role role)
    : context_(std::move(context)), ssl_(::SSL_new(context_->context_)) {
  WR_CHECK(ssl_ != nullptr);
  BIO* const in = ::BIO_new(::BIO_s_mem());
  BIO* const out = ::BIO_new(::BIO_s_mem());
  WR_CHECK(in != nullptr && out != nullptr);
  ::SSL_set_bio(ssl_, in, out);
  if (role != Role::kServer) {
    ::SSL_set_verify(ssl_, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
    // With TLS 1.2, two connections may have the same channel binding.
    ::SSL_set_min_proto_version(ssl_, TLS1_3_VERSION);
  }
  if (role != Role::kConnectingPeer) {
    ::SSL_set_accept_state(ssl_);
    return;
  }
  ::SSL_set_connect_state(ssl_);
  ::SSL_do_handshake(ssl_);  // the first message
  DrainOutput();
}

TlsStream::~TlsStream() { ::SSL_free(ssl_); }

bool TlsStream::handshake_done() const {
  return ::SSL_is_init_finished(ssl_) == 1;
}

std::string TlsStream::ChannelBinding() const {
  constexpr Slice kLabel = "EXPORTER-Channel-Binding";
  std::array<unsigned char, 32> bytes{};
  const int exported =
      ::SSL_export_keying_material(ssl_, bytes.data(), bytes.size(),
                                   kLabel.data(), kLabel.size(), nullptr, 0, 0);
  WR_CHECK(exported == 1);
  return {bytes.begin(), bytes.end()};
}

void TlsStream::DrainOutput() {
  std::array<char, kRecordBytes> bytes{};
  BIO* const out = ::SSL_get_wbio(ssl_);
  for (int n = 1; n > 0;) {
    n = ::BIO_read(out, bytes.data(), int(bytes.size()));
    if (n > 0) output_.append(bytes.data(), std::size_t(n));
  }
}

void TlsStream::ConsumeOutput(std::size_t bytes) {
  output_offset_ += bytes;
  if (output_offset_ < output_.size()) return;
  output_.clear();
  output_offset_ = 0;
}

// Converts the result of an OpenSSL call. Needing more bytes is not an error.
absl::Status TlsStream::CheckSslResult(int result) {
  const int error = ::SSL_get_error(ssl_, result);
  if (error == SSL_ERROR_ZERO_RETURN) peer_closed_ = true;
  if (error == SSL_ERROR_NONE || error == SSL_ERROR_WANT_READ ||
      error == SSL_ERROR_WANT_WRITE || error == SSL_ERROR_ZERO_RETURN) {
    return absl::OkStatus();
  }
  std::string why = absl::StrCat("TLS: ", OpenSslError());
  if (const long verified = ::SSL_get_verify_result(ssl_);
      verified != X509_V_OK) {
    absl::StrAppend(&why, ": ", ::X509_verify_cert_error_string(verified));
  }
  return absl::PermissionDeniedError(why);
}

absl::Status TlsStream::DecryptInput(Slice arrived,
                                     absl::FunctionRef<void(Slice)> give) {
  ::ERR_clear_error();
  const int put =
      ::BIO_write(::SSL_get_rbio(ssl_), arrived.data(), int(arrived.size()));
  WR_CHECK(put == int(arrived.size()));
  absl::Status status;
  std::array<char, kRecordBytes> plain{};
  for (int n = 1; n > 0;) {
    // SSL_read also advances the handshake.
    n = ::SSL_read(ssl_, plain.data(), int(plain.size()));
    if (n > 0) {
      give(Slice(plain.data(), std::size_t(n)));
    } else {
      status = CheckSslResult(n);
    }
  }
  DrainOutput();
  return status;
}

std::size_t TlsStream::Encrypt(Slice plain) {
  if (!handshake_done() || plain.empty() || close_notify_sent_) return 0;
  const int n = ::SSL_write(ssl_, plain.data(),
                            int(std::min<std::size_t>(plain.size(), 1 << 20)));
  DrainOutput();
  return n > 0 ? std::size_t(n) : 0;
}

void TlsStream::SendCloseNotify() {
  if (close_notify_sent_ || !handshake_done()) return;
  close_notify_sent_ = true;
  ::SSL_shutdown(ssl_);
  DrainOutput();
}

}  // namespace wringer::posix
