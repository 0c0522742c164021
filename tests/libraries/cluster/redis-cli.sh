#!/usr/bin/env bash
# Only counts. redis-cli knows one server and follows its redirections, so the script turns to the next server after an error.
IFS=, read -ra ports <<< "$AKKAKV_NODES"
IFS=, read -ra names <<< "$AKKAKV_NAMES"
for ((node = 0; ; )); do
  for name in "${names[@]}"; do
    if value=$(timeout 2 redis-cli -e -c -p "${ports[node % ${#ports[@]}]}" INCR "$name" 2>&1); then
      echo "counted $name $value"
    else
      echo "error: ${value//$'\n'/ }"
      node=$((node + 1))
      sleep 0.5
    fi
  done
done
