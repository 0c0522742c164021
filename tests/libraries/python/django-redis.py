from django.conf import settings
from server import URL, count_through_kill, until

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})

from django.core.cache import cache  # noqa: E402  Django must be configured before this import.

cache.set_many({"name": "Ada", "born": 1815}, timeout=60)
assert cache.get_many(["name", "born"]) == {"name": "Ada", "born": 1815}
assert cache.add("name", "Grace") is False
cache.set("sum", 0, timeout=None)

count_through_kill(lambda: cache.incr("sum"), lambda: cache.get("sum"))

until(lambda: cache.get("name") == "Ada")
cache.delete("name")
assert cache.get("name") is None
