<?php
require 'Predis/Autoloader.php';
require __DIR__ . '/count.php';
Predis\Autoloader::register();

$sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port?read_write_timeout=0.5", sentinelPorts());
$options = ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => ['timeout' => 2, 'read_write_timeout' => 2]];

// Predis never returns to a sentinel that has failed, so a long-running process needs a new client after an error.
countWith(fn () => new Predis\Client($sentinels, $options));
