# Sessions in Rack: rack_sessions.rb HOST PORT.
require "rack"
require "rack/session/redis"

url = "redis://#{ARGV[0]}:#{ARGV[1]}/0"
count = lambda do |env|
  visits = env["rack.session"]["visits"] = env["rack.session"]["visits"].to_i + 1
  [200, {}, [visits.to_s]]
end
browser = Rack::MockRequest.new(
  Rack::Session::Redis.new(count, redis_server: url, expire_after: 600))
cookie = browser.get("/")["Set-Cookie"]
visits = browser.get("/", "HTTP_COOKIE" => cookie).body
raise "#{visits} visits instead of 2" unless visits == "2"
