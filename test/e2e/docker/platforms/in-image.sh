# Runs in the image, after checks.sh. Arguments: the image's entrypoint with its default arguments, and its health check.
export CONCLAVE_CENTER_URL=http://127.0.0.1:2379
server=$1 health=$2

start() {
  $server >>/tmp/member.log 2>&1 &
  member=$!
  await $health
}

create_administrator() {
  node --input-type=module -e '
    const { CONCLAVE_CENTER_URL: url, CONCLAVE_PASSWORD: password } = process.env;
    const headers = { "content-type": "application/json", "conclave-author": "person root" };
    const body = JSON.stringify({ link: process.argv[1].split("#")[1], password });
    const response = await fetch(`${url}/api/v1/securing/administrator`, { method: "POST", headers, body });
    if (!response.ok) throw new Error(await response.text());
  ' "$(head -n 1 /var/lib/conclave/first-administrator)"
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
await test -e /var/lib/conclave/first-administrator
[[ $(conclave put key value 2>&1) == *'requires authentication'* ]] || fail 'an anonymous client is not denied'
ok 'an anonymous client is denied'
export CONCLAVE_USER=root CONCLAVE_PASSWORD=a-test-password
await create_administrator
await_center
conclave config set shop/main retry.max=5 --env prod --create >/dev/null
conclave config release shop/main --env prod >/dev/null
await page_has '/api/v1/search?text=max' 'retry.max'
ok 'search finds a released key'
stop
expect 'the data belongs to that user alone' 'node 700' stat -c '%U %a' /var/lib/conclave
start
await_center
expect 'a release survives a restart' 5 conclave config get shop/main retry.max --env prod
stop
