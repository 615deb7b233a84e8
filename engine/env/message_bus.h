// The node's network. Messages may be lost, delayed, duplicated and reordered.
// A real network can also corrupt bytes, so frames carry a checksum.
//
// A message can arrive after the term, configuration or incarnation in which it
// was sent has ended, so receivers must check its contents. Sending never
// blocks and never reports an error. In the simulator, the scenario chooses the
// order of delivery. `fifo` (the default) keeps the order from each sender to
// each receiver, like TCP; a crash or partition resets the connection and loses
// the messages in flight. `any` reorders freely, like UDP.
//
// Crash: messages that a node sent before it crashed may still arrive. Nothing
// is delivered to a node while it is down. A message that reaches a node after
// its restart is delivered to the new incarnation, even if it was sent to the
// old one.
#ifndef WR_ENGINE_ENV_MESSAGE_BUS_H_
#define WR_ENGINE_ENV_MESSAGE_BUS_H_

#include <string>
#include <utility>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::env {

class MessageReceiver {
 public:
  virtual ~MessageReceiver() = default;
  // Called as a handler: must not yield. `bytes` is valid only during the call.
  virtual void OnMessage(NodeId from, Slice bytes) = 0;
  // Tells a client that its connection to `node` was reset or refused, as it is
  // when the node's process has ended. Earlier messages may have been handled,
  // but will probably get no response. This is only a hint: after a power loss
  // or a partition, there is no such call. Called as a handler.
  virtual void OnDisconnected(NodeId /*node*/) {}
};

class MessageBus {
 public:
  virtual ~MessageBus() = default;

  // Returns an empty string from a pool of buffers, usually with capacity.
  virtual std::string AcquireBuffer() = 0;
  // Sends `bytes` to `to`, which may be the node itself. Does not yield. The
  // bus puts the buffer back into the pool afterwards.
  //
  // In the simulator, code reports how long its work takes (Cpu::Charge). The
  // message leaves only after that time, because a real node would have to
  // finish the work first.
  virtual void Send(NodeId to, std::string bytes) = 0;
  // True if a message to `to` would be delayed noticeably by data that this
  // node has sent earlier, to any node.
  virtual bool IsBacklogged(NodeId /*to*/) const { return false; }
  // Like Send, but does not wait behind such data, so the message may overtake
  // earlier ones even with `fifo`. Only for small messages like heartbeats.
  virtual void SendUrgent(NodeId to, std::string bytes) {
    Send(to, std::move(bytes));
  }
  // Sets the receiver of messages; null drops them. `receiver` must stay valid
  // until it is replaced.
  virtual void SetReceiver(MessageReceiver* receiver) = 0;
  // How long the message that is being delivered has waited at this machine,
  // because the process was busy or paused. It may be too low, down to 0.
  // REQUIRES: called from MessageReceiver::OnMessage.
  virtual Nanos QueueingDelay() const { return 0; }
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_MESSAGE_BUS_H_
