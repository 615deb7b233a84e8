#include "engine/txn/lock_request.h"

#include "engine/base/coding.h"

namespace wringer::txn {

void EncodeLockRequest(const LockRequest& request, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(request.kind));
  writer.SignedVarint(request.age.start_time);
  writer.Id(request.age.op);
  writer.Id(request.txn);
}

absl::Status DecodeLockRequest(Slice bytes, LockRequest* request) {
  Reader in(bytes);
  request->kind = in.Enum(LockRequest::Kind::kUnlock);
  request->age.start_time = in.SignedVarint();
  request->age.op = in.ReadId<OpId>();
  request->txn = in.ReadId<OpId>();
  return in.Finish("lock request");
}

// Leaders call this for every read of many keys, so it copies no key.
std::optional<LockRequest> FindLockRequest(Slice multi_read) {
  Reader in(multi_read);
  const std::size_t keys = in.Count(1);
  for (std::size_t i = 0; i < keys && in.ok(); ++i) in.Bytes();
  const Slice begin = in.Bytes();
  LockRequest request;
  if (!in.ok() || keys == 0 || begin.empty() ||
      !DecodeLockRequest(begin, &request).ok()) {
    return std::nullopt;
  }
  return request;
}

}  // namespace wringer::txn
