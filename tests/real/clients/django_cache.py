"""The cache and the sessions of Django: django_cache.py HOST PORT."""
import sys

import django
import redis
from django.conf import settings

settings.configure(SECRET_KEY="test", CACHES={"default": {
    "BACKEND": "django_redis.cache.RedisCache",
    "LOCATION": f"redis://{sys.argv[1]}:{sys.argv[2]}/0"}})
django.setup()
# pylint: disable=wrong-import-position
from django.contrib.sessions.backends.cache import SessionStore  # noqa: E402
from django.core.cache import cache  # noqa: E402

cache.set("k", {"a": 1}, 600)
assert cache.get("k") == {"a": 1}
assert not cache.add("k", 2)
assert cache.touch("k", 6000) and cache.ttl("k") > 600
cache.set_many({"a": 1, "b": 2})
assert cache.get_many(["a", "b", "c"]) == {"a": 1, "b": 2}
assert cache.incr("a") == 2
assert cache.delete_pattern("[ab]") == 2
cache.clear()
assert cache.get("k") is None

session = SessionStore()
session["user"] = "ann"
session.save()
key = session.session_key
assert SessionStore(key)["user"] == "ann"
session.flush()
assert not session.exists(key)

# This is the lock of redis-py, which releases with a script.
try:
    with cache.lock("lock", timeout=600):
        pass
except redis.ResponseError as error:
    assert "Locks and rate limits" in str(error), error
else:
    sys.exit("the lock works: correct docs/database/server.md")
