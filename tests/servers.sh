# shellcheck shell=bash
# Sourced by the scripts that run other projects' tests against AkkaKv, in the root of the repository.

# start_servers WORK CONFIG HTTP-PORT: starts the servers of CONFIG, and waits until the one at HTTP-PORT is ready. They keep their data and
# log in the directory WORK, and stop when the script exits. The program is built first, unless AKKAKV_SERVER names its DLL.
start_servers() {
  local work=$1 config=$2 http_port=$3
  if [ -z "${AKKAKV_SERVER:-}" ]; then
    dotnet publish -c Release src/AkkaKv.Server -o "$work/server" > "$work/build.log" 2>&1 || { tail "$work/build.log"; exit 2; }
    AKKAKV_SERVER=$work/server/AkkaKv.Server.dll
  fi
  dotnet "$AKKAKV_SERVER" cluster --config "$config" --data "$work/data" > "$work/server.log" 2>&1 &
  server=$!
  trap 'kill $server; wait $server' EXIT
  until curl -sf "http://127.0.0.1:$http_port/readyz" > "$work/ready" 2>&1; do
    kill -0 $server || { tail "$work/server.log"; exit 2; }
    sleep 0.1
  done
}
