#!/usr/bin/env bash
# Builds and runs the image with buildah, and boots the systemd unit in qemu. Neither needs a daemon or a cgroup.
# Usage: run.sh NODE_FOLDER [image] [unit]
# NODE_FOLDER is a relocatable Node.js 26 with bin/node and bin/npm. Set BASE_FOLDER to reuse the Debian base between runs.
# Needs root, an npm registry, a Debian mirror, ip, buildah, debootstrap, mke2fs and qemu-system-x86_64.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
root=$(realpath "$here/../../../..")
fail() { echo "FAILED: $*" >&2; exit 1; }
step() { echo "[$SECONDS s] $*"; }

[ -x "${1:-}/bin/npm" ] || fail 'pass a Node.js 26 folder; usage: run.sh NODE_FOLDER [image] [unit]'
node=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- image unit
for part in "$@"; do [[ $part =~ ^(image|unit)$ ]] || fail "unknown part $part; choose image or unit"; done
[[ $("$node/bin/node" --version) == v26.* ]] || fail "$node is not Node.js 26, which the image uses"
[ "$(id -u)" = 0 ] || fail 'run this script as root'
for tool in ip buildah debootstrap mke2fs qemu-system-x86_64; do
  command -v $tool >/dev/null || fail "$tool is missing; install iproute2, buildah, debootstrap, e2fsprogs and qemu-system-x86"
done

work=$(mktemp -d)
trap '[ $? = 0 ] || tail -n 30 "$work"/*.log 2>/dev/null || true; rm -rf --one-file-system "$work"' EXIT
base=${BASE_FOLDER:-$work/base}
export SCARF_ANALYTICS=false

# Copies Debian with Node.js into the folder $1.
add_system() {
  cp -a "$base/." "$1"
  cp -a "$node" "$1/opt/node"
  ln -s /opt/node/bin/node /opt/node/bin/npm "$1/usr/local/bin/"
}

in_storage=(buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs)

# A stand-in for the Dockerfile's base, so that no image registry is needed.
add_base_image() {
  local container folder
  container=$("${in_storage[@]}" from scratch)
  folder=$("${in_storage[@]}" mount "$container")
  add_system "$folder"
  chroot "$folder" useradd --create-home --uid 1000 node
  "${in_storage[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  "${in_storage[@]}" commit --quiet --format docker --rm "$container" "$(awk '/^FROM/ { print $2; exit }' "$root/docker/Dockerfile")"
}

# The host's registry and CAs are mounted, so that they stay out of the image.
build_image() {
  printf 'registry=%s\ncafile=/run/host-ca.crt\n' "$(npm config get registry)" >"$work/npmrc"
  "${in_storage[@]}" build --isolation chroot --format docker --pull-never --file "$root/docker/Dockerfile" --tag conclave \
    --volume "$work/npmrc:/root/.npmrc:ro" --volume "${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}:/run/host-ca.crt:ro" "$root"
}

image_config() { "${in_storage[@]}" inspect --type image --format "{{.Docker.Config.$1}}" conclave | tr -d '[]'; }

# `buildah run` has no PID namespace without a runtime, and the health check looks for the member at process 1 or its child.
# The network namespace confines the default command, which listens on every address.
run_image() {
  local folder user health environment
  folder=$("${in_storage[@]}" mount "$("${in_storage[@]}" from --pull-never conclave)")
  user=$(image_config User) health=$(image_config Healthcheck.Test)
  read -ra environment <<<"$(image_config Env) HOME=/home/$user"
  timeout 900 unshare --net --mount --pid --fork --kill-child \
    sh -c 'ip link set lo up && mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && exec "$@"' "$folder" \
    chroot --userspec "$user:$user" "$folder" env -i --chdir "$(image_config WorkingDir)" "${environment[@]}" \
    bash -c "$(cat "$here/checks.sh" "$here/in-image.sh")" - "$(image_config Entrypoint) $(image_config Cmd)" "${health#CMD }"
}

try_image() {
  step 'Building the stand-in base image'
  add_base_image >"$work/base-image.log" 2>&1
  step 'Building the Dockerfile'
  build_image >"$work/build.log" 2>&1
  rm "$work"/*.log
  step 'Running the image'
  run_image
}

# Runs a command in the machine's root folder. Its mounts end with it.
in_machine() {
  unshare --mount --pid --fork --kill-child sh -c 'mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && exec chroot "$0" "$@"' \
    "$work/machine" /usr/bin/env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"
}

# The machine has no network, so the package is installed beforehand, with the options of install.sh.
build_machine() {
  local machine=$work/machine
  add_system "$machine"
  in_machine apt-get install --yes --no-install-recommends systemd systemd-sysv udev dbus linux-image-cloud-amd64
  (cd "$root" && node scripts/bootstrap.mjs && node scripts/pack.mjs --out="$work/packages")
  PATH=$node/bin:$PATH npm install --global --prefix "$machine/usr/local" --ignore-scripts --no-audit --no-fund "$work"/packages/conclave-server-*.tgz
  in_machine conclave init --dir /root/cluster a=127.0.0.1
  cat "$here/checks.sh" "$here/in-machine.sh" >"$machine/root/test.sh"
  cp "$here/in-machine.service" "$machine/etc/systemd/system/"
  in_machine systemctl enable in-machine
  mke2fs -q -t ext4 -d "$machine" "$work/disk.img" 3G
}

try_unit() {
  step 'Building the virtual machine'
  build_machine >"$work/machine.log" 2>&1
  step 'Booting it'
  # With -icount, the machine's clock follows its instructions, so slow emulation causes no timeouts in it.
  timeout --foreground 3600 qemu-system-x86_64 -accel tcg -icount shift=0 -cpu max -smp 1 -m 2048 -nic none -display none -monitor none \
    -kernel "$work"/machine/boot/vmlinuz-* -initrd "$work"/machine/boot/initrd.img-* \
    -append 'root=/dev/vda rw console=ttyS0 quiet mitigations=off' -drive "file=$work/disk.img,format=raw,if=virtio,cache=unsafe" \
    -serial "file:$work/console.log" -serial stdio </dev/null | tee "$work/results"
  grep -q '^All boots passed' "$work/results" || fail 'the unit'
}

if [ ! -x "$base/usr/bin/apt-get" ]; then
  step 'Installing the Debian base'
  debootstrap --variant=minbase bookworm "$base" >"$work/debian.log" 2>&1
fi
for part in "$@"; do "try_$part"; done
step "Passed: $*"
