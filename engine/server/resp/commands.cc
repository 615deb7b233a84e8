#include "engine/server/resp/commands.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace wringer::resp {
namespace {

constexpr std::array kCommands = {
#define WR_COMMAND(name, id, arity, access, ...) \
  CommandInfo{name, CommandId::id, arity, Access::access, __VA_ARGS__},
#include "engine/server/resp/commands.def"
#undef WR_COMMAND
};

struct UnsupportedCommands {
  Slice names;  // with a space before and after each
  Slice why;
};
constexpr std::array kUnsupported = {
    UnsupportedCommands{
        " blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove "
        "lmpop lpop lpos lpush lpushx lrange lrem lset ltrim rpop "
        "rpoplpush rpush rpushx ",
        "Wringer has only strings and hashes, not lists"},
    UnsupportedCommands{
        " sadd scard sdiff sdiffstore sinter sintercard sinterstore "
        "sismember smembers smismember smove spop srandmember srem sscan "
        "sunion sunionstore ",
        "Wringer has only strings and hashes, not sets"},
    UnsupportedCommands{
        " bzmpop bzpopmax bzpopmin geoadd geodist geohash geopos georadius "
        "geosearch zadd zcard zcount zdiff zincrby zinter zlexcount zmpop "
        "zmscore zpopmax zpopmin zrandmember zrange zrangebylex "
        "zrangebyscore zrangestore zrank zrem zremrangebylex "
        "zremrangebyrank zremrangebyscore zrevrange zrevrank zscan zscore "
        "zunion zunionstore ",
        "Wringer has only strings and hashes, not sorted sets"},
    UnsupportedCommands{
        " xack xadd xclaim xdel xgroup xinfo xlen xpending xrange xread "
        "xreadgroup xrevrange xtrim ",
        "Wringer has only strings and hashes, not streams"},
    UnsupportedCommands{
        " eval eval_ro evalsha evalsha_ro fcall fcall_ro function script ",
        "instead of scripts, use SET with NX or IFEQ, DELEX, or MULTI; "
        "see \"Locks and rate limits\" in docs/database/server.md"},
    UnsupportedCommands{
        " psubscribe publish pubsub punsubscribe spublish ssubscribe "
        "subscribe sunsubscribe unsubscribe ",
        "Wringer has no Pub/Sub"},
    UnsupportedCommands{
        " wait waitaof ",
        "use LEVELS to set how many nodes must acknowledge a write"},
    UnsupportedCommands{
        " bgrewriteaof bgsave lastsave save ",
        "every write is on disk before it is acknowledged; use `wringer "
        "deploy backup` for backups"},
    UnsupportedCommands{" failover replicaof slaveof shutdown ",
                        "use `wringer deploy` to manage the cluster"},
    UnsupportedCommands{
        " copy dump migrate move restore swapdb ",
        "keys cannot be copied or moved; use RENAME to rename a key"},
    UnsupportedCommands{
        " bitcount bitfield bitop bitpos getbit setbit pfadd pfcount "
        "pfmerge lcs sort sort_ro randomkey hincrbyfloat hrandfield ",
        "it is not implemented yet"},
};

bool NameLessThan(const CommandInfo& info, Slice name) {
  return info.name < name;
}

}  // namespace

absl::Span<const CommandInfo> AllCommands() { return kCommands; }

const CommandInfo* FindCommand(Slice name) {
  std::array<char, 16> lower;
  if (name.size() > lower.size()) return nullptr;
  std::transform(name.begin(), name.end(), lower.begin(), [](char c) {
    return absl::ascii_tolower(static_cast<unsigned char>(c));
  });
  const Slice wanted(lower.data(), name.size());
  const auto found = std::lower_bound(kCommands.begin(), kCommands.end(),
                                      wanted, NameLessThan);
  return found != kCommands.end() && found->name == wanted ? &*found : nullptr;
}

Slice WhyUnsupported(Slice name) {
  const std::string word = " " + absl::AsciiStrToLower(name) + " ";
  for (const UnsupportedCommands& refused : kUnsupported) {
    if (absl::StrContains(refused.names, word)) return refused.why;
  }
  return {};
}

}  // namespace wringer::resp
