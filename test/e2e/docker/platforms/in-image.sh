# Runs in the image, after checks.sh. Arguments: the image's entrypoint with its default arguments, and its health check.
export CONCLAVE_CENTER_URL=http://127.0.0.1:2379
server=$1 health=$2

start() {
  $server >>/tmp/member.log 2>&1 &
  member=$!
  await $health
  await_center
}

stop() {
  kill -TERM "$member"
  wait "$member" || fail "SIGTERM ended the member with exit code $?"
  ok 'SIGTERM stops the member with exit code 0'
}

trap '[ $? = 0 ] || { tail -n 20 /tmp/member.log; kill "$member"; }' EXIT
expect 'the image runs as the user node' 1000 id -u
[ ! -w /opt/conclave/lib ] || fail 'the user can change the program'
! $health >/dev/null 2>&1 || fail 'the health check passes without a member'
start
conclave config set shop/main retry.max=5 --env prod --create >/dev/null
conclave config release shop/main --env prod >/dev/null
await page_has '/api/v1/search?text=max' 'retry.max'
ok 'search finds a released key'
stop
expect 'the data belongs to that user alone' 'node 700' stat -c '%U %a' /var/lib/conclave
start
expect 'a release survives a restart' 5 conclave config get shop/main retry.max --env prod
stop
