#!/bin/sh
# Turns this process into a container's first process. Run it in new mount, PID, UTS and network namespaces,
# which take the mounts and the network device with them when it ends.
# Usage: container.sh FOLDER IMAGE HOSTNAME NETWORK ADDRESS [SOURCE:TARGET:MODE…] -- COMMAND…
# The container's files are at FOLDER/root, and COMMAND changes its root to there.
set -eu
folder=$1 image=$2 name=$3 network=$4 address=$5
root=$folder/root
shift 5

echo "$name" > /proc/sys/kernel/hostname

# Connect eth0 to the bridge `switch` in NETWORK. The other end is named after the address's last number.
ip link add eth0 type veth peer name "to${address##*.}" netns "$network"
ip -n "$network" link set "to${address##*.}" master switch up
ip address add "$address/24" dev eth0
ip link set lo up
ip link set eth0 up

# The image is read-only, as with `docker run --read-only`.
mkdir "$root"
mount --bind -o ro "$image" "$root"
mount -t proc none "$root/proc"
mount -t tmpfs -o mode=755 none "$root/dev"
mknod -m 666 "$root/dev/null" c 1 3
mkdir -m 1777 "$root/dev/shm"
# The mount point for `COMPILE_CACHE` of engine.ts.
mkdir "$root/dev/shm/compile-cache"

# Mount each SOURCE:TARGET:MODE. `target` is TARGET:MODE, and MODE is `ro` or `rw`.
while [ "$1" != -- ]; do
  target=${1#*:}
  mount --bind -o "${target#*:}" "${1%%:*}" "$root${target%:*}"
  shift
done
shift

# Tell engine.ts which process to enter and to signal. /proc is still the host's, so this is the process ID as
# seen from outside.
read -r pid _ < /proc/self/stat
echo "$pid" > "$folder/pid.tmp"
mv "$folder/pid.tmp" "$folder/pid"
exec "$@"
