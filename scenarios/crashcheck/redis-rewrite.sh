#!/bin/sh
# Redis while it rewrites its log. On ext4 it fails for the reason in redis.sh.
# package: redis-server redis-tools
# result: fails, Redis does not start
# portable: fails
REWRITE=yes exec sh "$(dirname "$0")/redis.sh" "$1"
