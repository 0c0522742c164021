<?php
// Laravel's queue: 100,000 delayed jobs become due together, so one script moves them all. Several workers then finish each job once.
require 'Illuminate/autoload.php';

const JOBS = 100000;
const WORKERS = 24;

class RecordJob
{
    public function fire($job, $data)
    {
        app('redis')->connection()->rpush('finished', $data['number']);
        $job->delete();
    }
}

function check($what, $actual, $expected)
{
    if ($actual !== $expected) throw new Error("$what: $actual instead of $expected");
}

$container = Illuminate\Container\Container::getInstance();
$server = ['host' => '127.0.0.1', 'port' => (int) getenv('AKKAKV_PORT'), 'database' => 6];
$container->instance('redis', new Illuminate\Redis\RedisManager($container, 'phpredis', ['default' => $server]));
$manager = new Illuminate\Queue\Capsule\Manager($container);
$manager->addConnection(['driver' => 'redis', 'connection' => 'default', 'queue' => 'default', 'retry_after' => 600]);
$queue = $manager->getConnection();

if (($argv[1] ?? '') === 'work') {
    while ($job = $queue->pop()) $job->fire();
    exit;
}

$redis = app('redis')->connection();
$redis->flushdb();
$redis->pipeline(function () use ($queue) {
    for ($number = 1; $number <= JOBS; $number++) $queue->later(1, RecordJob::class, ['number' => $number]);
});
check('delayed jobs', $redis->zcard('queues:default:delayed'), JOBS);
sleep(2);

$workers = array_map(fn () => proc_open([PHP_BINARY, __FILE__, 'work'], [], $pipes), range(1, WORKERS));
foreach ($workers as $worker) check('exit code of a worker', proc_close($worker), 0);
$finished = $redis->lrange('finished', 0, -1);
check('runs', count($finished), JOBS);
check('finished jobs', count(array_unique($finished)), JOBS);
check('jobs left', $queue->size(), 0);
