#!/bin/sh
# Boots a system in a container, with all changes in memory. It runs until standard input closes, so it also
# ends if the test is killed.
# Usage: machine.sh NAME NETWORK ADDRESS SHARED [ROOT]. The folder SHARED appears read-only at /srv/shared.
# ROOT defaults to this machine's own system.
set -eu
name=$1 network=$2 address=$3
group=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)/$name

remove() {
  set +e
  if [ -d "$group" ]; then
    # A control group can be removed only after its processes have exited.
    for _ in $(seq 600); do
      echo 1 > "$group/cgroup.kill"
      find "$group" -depth -type d -delete 2> /dev/null && break
      sleep 0.1
    done
  fi
  ip netns delete "$name"
}
ip netns add "$name"
trap remove EXIT
trap 'exit 1' HUP INT TERM PIPE
ip -n "$name" link add eth0 type veth peer name "$name" netns "$network"
ip -n "$network" link set "$name" master switch up
ip -n "$name" address add "$address/24" dev eth0
ip -n "$name" link set lo up
ip -n "$name" link set eth0 up
mkdir "$group"

unshare --mount sh -euc '
  name=$1 group=$2 shared=$3 system=$4
  echo $$ > "$group/cgroup.procs"
  umount --recursive /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup
  mount -t tmpfs none /mnt
  mkdir /mnt/changes /mnt/work /mnt/root /mnt/home
  chmod 700 /mnt/home
  mount -t overlay none -o "lowerdir=$system,upperdir=/mnt/changes,workdir=/mnt/work" /mnt/root
  # systemd-nspawn keeps locks and sockets there.
  mount --mkdir -t tmpfs none /run/systemd
  if [ "$system" = / ]; then
    # None of the services, package sources and identity of this machine.
    (cd /mnt/root && rm -rf etc/systemd/system/* etc/rc?.d/* etc/fstab etc/apt/sources.list etc/apt/sources.list.d/* etc/apt/apt.conf.d/* etc/conclave var/lib/conclave)
    # Indexing all manual pages would take most of each installation.
    rm -f /mnt/root/var/lib/man-db/auto-update
  fi
  rm -f /mnt/root/usr/sbin/policy-rc.d /mnt/root/etc/machine-id /mnt/root/etc/hosts /mnt/root/etc/hostname
  systemd-id128 new > /mnt/root/etc/machine-id
  echo "127.0.0.1 localhost" > /mnt/root/etc/hosts
  # 133 is the exit code of a reboot.
  while true; do
    systemd-nspawn --quiet --machine="$name" --directory=/mnt/root --register=no --keep-unit --link-journal=no --resolv-conf=off --console=pipe \
      --network-namespace-path="/run/netns/$name" --capability=CAP_NET_ADMIN --bind=/mnt/home:/root --bind-ro="$shared:/srv/shared" --boot -- --unit=multi-user.target && break
    [ $? = 133 ]
  done
' - "$name" "$group" "$4" "${5:-/}" < /dev/null || echo "the container has ended with exit code $?" &
cat > /dev/null
