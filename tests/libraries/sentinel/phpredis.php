<?php
require __DIR__ . '/count.php';

// phpredis can query a sentinel, but leaves the failover to the application.
countWith(function () {
    foreach (sentinelPorts() as $port) {
        try {
            $sentinel = version_compare(phpversion('redis'), '6', '<')
                ? new RedisSentinel('127.0.0.1', $port, 0.5, null, 0, 0.5)
                : new RedisSentinel(['host' => '127.0.0.1', 'port' => $port, 'connectTimeout' => 0.5, 'readTimeout' => 0.5]);
            if (!$address = $sentinel->getMasterAddrByName('mymaster')) continue;
            $client = new Redis();
            $client->connect($address[0], (int) $address[1], 2, null, 0, 2);
            return $client;
        } catch (RedisException) {
            continue;
        }
    }
    throw new RedisException('no sentinel names a server that responds');
});
