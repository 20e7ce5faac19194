# Shared by the scripts that run in the image and in the virtual machine. Needs CONCLAVE_CENTER_URL.
set -euo pipefail

fail() { echo "FAILED: $*"; exit 1; }
ok() { echo "ok: $*"; }

await() {
  local deadline=$((SECONDS + 420))
  until "$@" >/tmp/await.log 2>&1; do
    ((SECONDS < deadline)) || fail "$*: $(cat /tmp/await.log)"
    sleep 2
  done
}

# Usage: prints EXPECTED COMMAND…
prints() { [ "$("${@:2}")" = "$1" ]; }
expect() { prints "${@:2}" || fail "$1"; ok "$1"; }

page_has() {
  node -e '
    const { CONCLAVE_USER: user, CONCLAVE_PASSWORD: password } = process.env;
    const headers = user === undefined ? {} : { authorization: `Basic ${btoa(`${user}:${password}`)}` };
    fetch(process.argv[1], { headers }).then((r) => r.text()).then((text) => process.exit(text.includes(process.argv[2]) ? 0 : 1));
  ' "$CONCLAVE_CENTER_URL$1" "$2"
}

await_center() {
  await conclave config app list
  page_has /console/ '<script' || fail 'the console is not served'
  ok 'the config center and its console respond'
}
