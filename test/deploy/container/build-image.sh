#!/bin/bash
# Builds deploy/Containerfile with Podman, without an image registry. Leaves the image's files in FOLDER/root,
# and its description in FOLDER/image.json.
# Usage: build-image.sh FOLDER ARGUMENTS… The arguments are those of `podman`, beginning with `build`. Run it in
# the folder to build, and in a mount namespace of its own, so that no mount outlives it.
set -euo pipefail
folder=$1
shift
mkdir -p "$folder"/{base,podman,registry}

# Keep Podman's state out of the host's folders. Options move most of it into FOLDER. Its cache and its locks
# stay in these two folders whatever the options say, so empty file systems cover them.
for shared in /var/lib/containers /dev/shm; do mount --mkdir -t tmpfs none "$shared"; done
podman() {
  TMPDIR=$folder/podman command podman --root "$folder/podman/root" --runroot "$folder/podman/run" \
    --tmpdir "$folder/podman/tmp" --network-config-dir "$folder/podman/networks" \
    --cgroup-manager cgroupfs --events-backend none "$@"
}

# A stand-in for node:26-slim from this machine's files: Node.js and npm in /usr/local, and the user `node`.
(
  cd "$folder/base"
  mkdir -p etc root home/node tmp usr/{bin,lib,lib64} usr/local/{bin,lib/node_modules} var/{lib,backups}
  ln -s usr/bin usr/lib usr/lib64 .
  chmod 1777 tmp
  chown 1000:1000 home/node
  printf 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n' > etc/passwd
  printf 'root:x:0:\nnode:x:1000:\n' > etc/group

  node=$(node -p process.execPath)
  cp "$node" usr/local/bin/node
  # Some builds, such as conda-forge's, load their own libraries from ../lib.
  ldd "$node" | awk '$3 ~ "/bin/[.][.]/lib/" { print $3 }' | xargs -r cp -t usr/local/lib
  cp -rL "$(dirname "$(realpath "$(command -v npm)")")/.." usr/local/lib/node_modules/npm
  ln -s ../lib/node_modules/npm/bin/npm-cli.js usr/local/bin/npm

  # The programs that the build and the tests run, and the shared libraries that they and Node.js load.
  cp -L /usr/bin/{sh,env,cat,chmod,flock,gzip,install,ln,ls,mv,rm,setpriv,tar} usr/bin
  ldd usr/bin/* usr/local/bin/node | grep -oP '\s\K/\S+' | grep -vF "$PWD" | sort -u | while read -r library; do
    install -D "$library" ".$library"
  done

  tar -c . | podman import --quiet --change 'ENV PATH=/usr/local/bin:/usr/bin' --change 'CMD ["node"]' - localhost/base
)

# The build reaches npm's registry as this machine does. These files are mounted, so no layer contains them.
for key in registry proxy https-proxy noproxy; do
  value=$(npm config get "$key")
  if [ -n "$value" ] && [ "$value" != null ]; then echo "$key=$value"; fi
done > "$folder/registry/.npmrc"
for file in "$(npm config get cafile)" "${NODE_EXTRA_CA_CERTS-}"; do
  if [ -f "$file" ]; then cat "$file"; fi
done > "$folder/registry/authorities.pem"
if [ -s "$folder/registry/authorities.pem" ]; then echo cafile=/root/authorities.pem >> "$folder/registry/.npmrc"; fi

# Run the given command. The added options follow `build`, which is $1, and precede its other arguments.
podman "$1" --isolation chroot --network host --layers=false --pull=never --build-arg BASE_IMAGE=localhost/base \
  --volume "$folder/registry:/root" "${@:2}"

# The arguments must have tagged the image `conclave`.
podman image inspect conclave > "$folder/image.json"
cp -a "$(podman image mount conclave)" "$folder/root"
