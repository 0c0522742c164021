require "redis"

sentinels = ENV.fetch("AKKAKV_SENTINELS").split(",").map { |port| { host: "127.0.0.1", port: port.to_i } }
client = Redis.new(url: "redis://mymaster", sentinels: sentinels, timeout: 2)

$stdout.sync = true
key = ENV.fetch("AKKAKV_KEY")
raise "Error: the key exists" if client.get(key)
loop do
  puts client.incr(key)
  sleep 0.002
rescue Redis::BaseError => error
  puts error.inspect
  sleep 0.5
end
