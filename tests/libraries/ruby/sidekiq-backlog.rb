# Sidekiq: 100,000 jobs are scheduled with one command, and worker processes finish all of them.
# Run with ruby, this file is the client; Sidekiq's own executable loads it for the job class.
require "sidekiq"
require "sidekiq/api"

JOBS = 100_000
# A process moves due jobs to their queue one at a time, with two writes each, so several are needed to finish in minutes.
PROCESSES = 8
Redis.silence_deprecations = true if Redis.respond_to?(:silence_deprecations=)
redis = { url: "redis://127.0.0.1:#{ENV.fetch("AKKAKV_PORT")}/5" }
Sidekiq.configure_client { |config| config.redis = redis }
Sidekiq.configure_server do |config|
  config.redis = redis
  config.options[:poll_interval_average] = 1
  config.logger.level = Logger::WARN
end

class RecordJob
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |connection| connection.sadd("finished", number) }
  end
end

if $PROGRAM_NAME == __FILE__
  Sidekiq.redis(&:flushdb)
  Sidekiq::Client.push_bulk("class" => RecordJob, "args" => (1..JOBS).map { |number| [number] }, "at" => Time.now.to_f + 1)
  scheduled = Sidekiq::ScheduledSet.new.size
  raise "Error: #{scheduled} of #{JOBS} jobs are scheduled" unless scheduled == JOBS

  workers = Array.new(PROCESSES) { spawn("sidekiq", "--require", File.expand_path(__FILE__), "--concurrency", "5") }
  begin
    until Sidekiq.redis { |connection| connection.scard("finished") } == JOBS
      raise "Error: a worker has exited" if Process.wait(-1, Process::WNOHANG)
      sleep 0.5
    end
  ensure
    Process.kill("TERM", *workers)
    Process.waitall
  end
  left = Sidekiq::ScheduledSet.new.size + Sidekiq::Queue.new.size + Sidekiq::RetrySet.new.size
  raise "Error: #{left} jobs are left" unless left.zero?
end
