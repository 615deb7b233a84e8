# The cache of Rails: rails_cache.rb HOST PORT.
require "logger"
require "active_support"
require "active_support/cache"

def check(got, expected)
  raise "#{got.inspect} instead of #{expected.inspect}" unless got == expected
end

url = "redis://#{ARGV[0]}:#{ARGV[1]}/0"
cache = ActiveSupport::Cache.lookup_store(
  :redis_cache_store, url: url, read_timeout: 100, write_timeout: 100,
  connect_timeout: 100, error_handler: ->(exception:, **) { raise exception })
check cache.fetch("k", expires_in: 600) { [1] }, [1]
check cache.fetch("k") { [2] }, [1]
cache.write("k", [3], unless_exist: true)
check cache.read("k"), [1]
cache.write_multi("a" => 1, "b" => 2)
check cache.read_multi("a", "b", "c"), { "a" => 1, "b" => 2 }
check cache.increment("n", 2, expires_in: 600), 2
cache.delete_matched("[ab]")
check cache.exist?("a"), false
cache.clear
check cache.read("k"), nil
