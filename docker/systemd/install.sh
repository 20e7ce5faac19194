#!/bin/sh
# Installs and starts the member in this folder, which `conclave init` wrote. Run it again to install renewed certificates
# or a changed member list. --no-start prepares a machine for a restore.
# Usage: sudo sh install.sh [--no-start] [SERVER_TARBALL]
set -eu
umask 022
from=$(dirname "$0")
to=/etc/conclave
unit=/etc/systemd/system/conclave.service
start=yes
if [ "${1-}" = --no-start ]; then
  start=no
  shift
fi

fail() {
  echo "error: $1; nothing was changed; $2" >&2
  exit 1
}

# Prints the config file $1 with the line $2 in place of its member list, which may span several lines.
with_list() {
  LIST=$2 awk '
    /^initial-cluster:/ { inside = 1; print ENVIRON["LIST"]; next }
    inside && /^[ -]/ { next }
    { inside = 0; print }' "$1"
}

# Succeeds if a CA in the file $2 has signed the certificate $1.
is_signed() {
  node -e '
    const [[leaf], cas] = process.argv.slice(1).map((file) =>
      fs.readFileSync(file, "utf8").match(/-----BEGIN CERT[^]*?-----END CERTIFICATE-----/g).map((pem) => new (require("crypto").X509Certificate)(pem)));
    process.exitCode = cas.some((ca) => leaf.verify(ca.publicKey)) ? 0 : 1' -- "$1" "$2"
}

[ $# -le 1 ] || fail 'too many arguments' 'run: sudo sh install.sh [--no-start] [SERVER_TARBALL]'
[ "$(id -u)" = 0 ] || fail 'this script needs root' 'run it with sudo'
for file in conclave.yaml conclave.service master.keys tls/ca.crt tls/peer.crt tls/peer.key tls/server.crt tls/server.key; do
  [ -f "$from/$file" ] || fail "$from/$file is missing" 'copy the whole member folder that conclave init wrote'
done
for program in node systemctl; do
  command -v $program >/dev/null || fail "$program is not in root's PATH" 'install it system-wide'
done
if [ -e $to/conclave.env ] && [ ! -e $to/conclave.yaml ]; then
  fail "this machine has a member that uses $to/conclave.env, and this folder is for another cluster" \
    'to upgrade that member, keep its unit and install only the package'
fi
# The peer key never changes, so it identifies the member.
if [ -e $unit ] || [ -e $to/conclave.yaml ] || [ -e $to/tls/peer.key ]; then
  cmp -s "$from/tls/peer.key" $to/tls/peer.key ||
    fail 'another member is installed on this machine' "use that member's folder, or move $to, $unit and its data away"
fi
list=$(grep '^initial-cluster: .*=' "$from/conclave.yaml") ||
  fail "$from/conclave.yaml has no member list on one line" 'run conclave init sync, and copy the folder again'
if [ -e $to/conclave.yaml ] && ! grep -q '^initial-cluster:' $to/conclave.yaml; then
  fail "$to/conclave.yaml has no initial-cluster line" "add this one: $list"
fi

# A member with a certificate from a CA that the machines do not trust yet could not rejoin after a restart.
if [ -e $to/tls/ca.crt ] && ! is_signed "$from/tls/peer.crt" $to/tls/ca.crt; then
  fail "$to/tls/ca.crt lacks the CA of this folder's certificates" "first copy this folder's tls/ca.crt there, on every machine"
fi

# The unit of a member without quorum is still activating.
if systemctl is-active --quiet conclave || [ "$(systemctl is-active conclave 2>/dev/null)" = activating ]; then
  [ $start = yes ] || fail 'the member is running' 'stop all members before a restore'
  [ $# = 0 ] || fail 'the member is running' 'omit the tarball, or stop the member to upgrade it'
fi
if [ $# -gt 0 ]; then
  [ -f "$1" ] || fail "$1 is not a file" 'pass the server tarball'
  npm install --global --prefix /usr/local --ignore-scripts --no-audit --no-fund "$(realpath "$1")"
fi
[ -x /usr/local/bin/conclave ] || fail '/usr/local/bin/conclave is not installed' 'pass the server tarball'
# npm reports success even if it could not download the storage engine. This command loads it.
if ! /usr/local/bin/conclave snapshot help >/dev/null; then
  echo 'error: the installed package cannot load its storage engine; the member was not set up or changed;' \
    'correct the cause above, and run this script again with the server tarball' >&2
  exit 1
fi

id conclave >/dev/null 2>&1 ||
  useradd --system --user-group --home-dir /var/lib/conclave --shell /usr/sbin/nologin conclave
install -d -o conclave -g conclave -m 700 /var/lib/conclave /var/backups/conclave
install -d -g conclave -m 750 $to $to/tls

# A restore founds a cluster on this list, so it must be the same on every machine.
if [ -e $to/conclave.yaml ] && ! grep -qxF "$list" $to/conclave.yaml; then
  cp -p $to/conclave.yaml $to/conclave.yaml.new
  with_list $to/conclave.yaml "$list" >$to/conclave.yaml.new
  sync $to/conclave.yaml.new
  mv $to/conclave.yaml.new $to/conclave.yaml
  echo "Updated the member list in $to/conclave.yaml."
fi
# The installed files may be newer: edited settings, a rotated keyring, or a second CA.
for file in tls/peer.key tls/ca.crt master.keys conclave.yaml; do
  if [ -e $to/$file ]; then
    cmp -s "$from/$file" $to/$file || echo "Kept the installed $to/$file, which differs from this folder's."
  else
    install -g conclave -m 640 "$from/$file" $to/$file
  fi
done
install --compare --backup=numbered -g conclave -m 640 "$from/tls/server.key" $to/tls/
install --compare -g conclave -m 640 "$from/tls/server.crt" "$from/tls/peer.crt" $to/tls/

# A renewal must not start a member that you stopped.
if [ $start = yes ] && [ $# = 0 ] && systemctl is-enabled --quiet conclave 2>/dev/null; then
  echo 'Installed the certificates and the member list. A running member needs no restart.'
  exit
fi
[ -e $unit ] || install -D -m 644 "$from/conclave.service" $unit
if [ $start = no ]; then
  echo 'Installed the member. After the restore, start it with: systemctl enable --now --no-block conclave'
  exit
fi
systemctl enable --now --no-block conclave
echo 'The member is starting. Follow its log with: journalctl --unit conclave --follow'
