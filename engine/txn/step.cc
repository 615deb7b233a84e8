#include "engine/txn/step.h"

#include "engine/base/coding.h"

namespace wringer::txn {

void EncodeStep(const Step& step, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(step.kind));
  writer.Varint(step.txns.size());
  for (const OpId txn : step.txns) writer.Id(txn);
  if (step.kind == Step::Kind::kPrepare) {
    writer.Varint(step.groups.size());
    for (const GroupId group : step.groups) writer.Id(group);
    std::string part;
    EncodeBatch(step.part, &part);
    writer.Bytes(part);
  } else if (step.kind == Step::Kind::kDecide) {
    writer.Bool(step.commit);
  } else if (step.kind == Step::Kind::kIndex) {
    writer.Bytes(step.index_command);
  }
}

bool IsPinProbe(Slice bytes) {
  std::string probe;
  EncodeStep(PinProbe(), &probe);
  return bytes == probe;
}

absl::Status DecodeStep(Slice bytes, Step* step, Format format) {
  Reader in(bytes);
  *step = {};
  step->kind = in.Enum(Step::Kind::kIndex);
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    step->txns.push_back(in.ReadId<OpId>());
  }
  const std::size_t count = step->txns.size();
  const bool valid = step->kind == Step::Kind::kIndex    ? count == 0
                     : step->kind == Step::Kind::kForget ? count > 0
                                                         : count == 1;
  if (!valid) in.Fail();
  if (step->kind == Step::Kind::kPrepare) {
    for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
      const GroupId group = in.ReadId<GroupId>();
      if (!step->groups.empty() && group <= step->groups.back()) in.Fail();
      step->groups.push_back(group);
    }
    if (step->groups.empty() || (format < 3 && step->groups.size() > 16))
      in.Fail();
    const Slice part = in.Bytes();
    if (in.ok() && !DecodeBatch(part, &step->part, format).ok()) in.Fail();
  } else if (step->kind == Step::Kind::kDecide) {
    step->commit = in.Bool();
  } else if (step->kind == Step::Kind::kIndex) {
    step->index_command = in.String();
  }
  return in.Finish("step");
}

void EncodeStepResult(const StepResult& result, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(result.vote));
  std::string batch;
  EncodeBatchResult(result.result, &batch);
  writer.Bytes(batch);
}

absl::Status DecodeStepResult(Slice bytes, StepResult* result) {
  Reader in(bytes);
  *result = {};
  result->vote = in.Enum(StepResult::Vote::kLocked);
  const Slice batch = in.Bytes();
  if (in.ok() && !DecodeBatchResult(batch, &result->result).ok()) in.Fail();
  return in.Finish("step result");
}

}  // namespace wringer::txn
