#!/bin/sh
# Redis with `appendfsync everysec` may lose the last second. This is documented.
# On ext4 it also fails for the reason in redis.sh.
# package: redis-server redis-tools
# result: fails, an acknowledged key is lost or Redis does not start
# portable: fails
FSYNC=everysec exec sh "$(dirname "$0")/redis.sh" "$1"
