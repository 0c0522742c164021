<?php
function sentinelPorts()
{
    return array_map('intval', explode(',', getenv('AKKAKV_SENTINELS')));
}

/** Counts for ever. $connect returns a client, and is called again after an error. */
function countWith(callable $connect)
{
    $key = getenv('AKKAKV_KEY');
    $client = $connect();
    if ($client->get($key)) throw new Error('the key exists');
    while (true) {
        try {
            echo ($client ??= $connect())->incr($key), "\n";
            usleep(2000);
        } catch (Exception $error) {
            echo get_class($error), ': ', $error->getMessage(), "\n";
            $client = null;
            usleep(500000);
        }
    }
}
