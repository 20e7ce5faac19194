#!/usr/bin/env bash
# Regenerates the snapshots in this folder with the etcd 3.5, etcdctl and etcdutl on PATH.
# Usage: generate.sh CLIENT_PORT PEER_PORT. It prints the hashes that the specs expect.
set -euo pipefail
out=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'kill "$pid"; wait; rm -rf "$work"' EXIT
client=http://127.0.0.1:$1 peer=http://127.0.0.1:$2
member=(--data-dir "$work/data" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer")
ctl() { etcdctl --endpoints "$client" "$@"; }
start() {
  etcd "${member[@]}" --listen-peer-urls "$peer" --listen-client-urls "$client" \
    --advertise-client-urls "$client" --bcrypt-cost 4 2>"$work/log" &
  pid=$!
  ctl --user root:secret --dial-timeout 30s --command-timeout 30s member list >/dev/null
}
save() {
  ctl --user root:secret snapshot save "$work/$1" >/dev/null 2>&1
  gzip -9n <"$work/$1" >"$out/$1.gz"
  ctl --user root:secret endpoint hashkv -w json
}

start
{
  for n in $(seq 1 120); do ctl put "key/$((n % 40))" "value $n"; done
  ctl del key/1
  ctl compact --physical 100
  head -c 20000 /dev/zero | tr '\0' x | ctl put large
  curl -sS "$client/v3/lease/grant" -d '{"ID": 42, "TTL": 3600}'
  ctl put leased 1 --lease 2a
  ctl put detached 1 --lease 2a
  ctl put detached 2
  ctl user add root:secret
  ctl user grant-role root root
  ctl user add 小明:password
  ctl user add certificate --no-password
  ctl role add reader
  ctl role grant-permission reader read key/ --prefix
  ctl user grant-role 小明 reader
  ctl auth enable
} >/dev/null
save etcd-3.5.db

kill "$pid"
wait || true
rm -rf "$work/data"
etcdutl snapshot restore "$work/etcd-3.5.db" "${member[@]}" --bump-revision 1000000000000 --mark-compacted 2>/dev/null
start
save etcd-3.5-bumped.db
