# Runs at each boot of the virtual machine, after checks.sh. It follows the production guide for one machine.
export CONCLAVE_CENTER_URL=https://127.0.0.1:2379 CONCLAVE_ENDPOINTS=https://127.0.0.1:2379
export CONCLAVE_CACERT=/root/cluster/ca.crt NODE_EXTRA_CA_CERTS=/root/cluster/ca.crt

unit() { systemctl show --value --property "$1" conclave; }
log_in() { export CONCLAVE_USER=root CONCLAVE_PASSWORD=a-test-password; }

await_member() {
  await prints active unit ActiveState
  expect 'the unit is active, as the user conclave' conclave stat -c %U "/proc/$(unit MainPID)"
}

boot_1() {
  sh /root/cluster/members/a/install.sh
  await_member
  grep -q '^initial-cluster-state: existing' /etc/conclave/conclave.yaml || fail 'the member could form a new cluster'
  echo a-test-password | conclave init root >/dev/null
  log_in
  await_center
  echo s3cret | conclave config set shop/main --env prod --secret db.password --create >/dev/null
  conclave config release shop/main --env prod >/dev/null
  conclave tokens create shop --env prod --url --namespaces main --prefix APP >/root/url
  systemctl kill --signal KILL conclave
  await prints 1 unit NRestarts
  ok 'systemd restarts a killed member'
  await_member
}

boot_2() {
  journalctl --boot -1 --unit conclave | tail -n 5 | grep 'Deactivated successfully' >/dev/null || fail 'the member did not stop cleanly'
  ok 'the member stopped cleanly for the reboot'
  await_member
  expect 'an app reads its secret after the reboot' s3cret \
    env -u CONCLAVE_ENDPOINTS CONCLAVE_URL="$(cat /root/url)" conclave run -- printenv APP_DB_PASSWORD
  log_in
  await_center
  # A second voter that never starts takes the quorum away. Only etcd's API adds one.
  node --input-type=module -e '
    const { CONCLAVE_ENDPOINTS: url, CONCLAVE_USER: name, CONCLAVE_PASSWORD: password } = process.env;
    async function post(path, request, headers) {
      const response = await fetch(`${url}/v3/${path}`, { method: "POST", headers, body: JSON.stringify(request) });
      if (!response.ok) throw new Error(await response.text());
      return response.json();
    }
    const { token } = await post("auth/authenticate", { name, password });
    await post("cluster/member/add", { peerURLs: [process.argv[1]] }, { authorization: token });
  ' https://127.0.0.1:2480
}

boot_3() {
  await prints active systemctl is-active multi-user.target
  await page_has /livez ok
  expect 'without a quorum, the boot completes and the unit is not ready' activating unit ActiveState
  echo 'All boots passed'
}

next=poweroff
trap '[ $? = 0 ] || journalctl --unit conclave --lines 30 --no-pager; systemctl $next' EXIT
echo >>/root/boots
boot=$(wc -l </root/boots)
echo "Boot $boot"
"boot_$boot"
[ "$boot" = 3 ] || next=reboot
