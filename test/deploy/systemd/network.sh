#!/bin/sh
# A network namespace with a bridge and no route to anywhere else. It exists until standard input closes.
# Usage: network.sh NAME
set -eu
ip netns add "$1"
trap 'ip netns delete "$1"' EXIT
trap 'exit 1' HUP INT TERM PIPE
ip -n "$1" link add switch type bridge
ip -n "$1" link set switch up
echo ready
cat > /dev/null
