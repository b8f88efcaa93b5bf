#!/bin/sh
# Builds conclave_VERSION_ARCHITECTURE.deb in the current folder: the program with its own Node.js. Needs npm
# and dpkg-deb.
# Usage: pack.sh [--verified --keyring FILE [--mirror URL]] [amd64|arm64]
#   --verified  takes Node.js from the Node.js project instead of npm, and checks its signed checksums
#   --keyring   has the keys that may sign them
#   --mirror    replaces https://nodejs.org/dist
# The default architecture is this machine's.
set -eu
here=$(dirname "$(realpath "$0")")
# shellcheck source=deploy/debian/fetch-node.sh
. "$here/fetch-node.sh"

usage='Usage: npm run pack:deb -- [--verified --keyring FILE [--mirror URL]] [amd64|arm64]'
verified_command='npm run pack:deb -- --verified --keyring FILE'
keyring_help='docs/guides/installation.md says where to get the keyring.'
refuse() { printf 'pack.sh: %s\n%s\n' "$*" "$usage" >&2 && exit 2; }

# npm keeps the options before `--` for itself, and passes them on only as variables.
if [ -n "${npm_config_verified:-}${npm_config_verify:-}${npm_config_keyring:-}" ]; then
  refuse "npm does not pass on options before \"--\". Run: $verified_command"
fi

is_verified=false keyring='' mirror='' architecture=''
while [ $# -gt 0 ]; do
  case $1 in
    --verified) is_verified=true ;;
    --keyring=?*) keyring=${1#*=} ;;
    --mirror=?*) mirror=${1#*=} ;;
    --keyring | --mirror)
      [ -n "${2:-}" ] || refuse "$1 needs a value."
      if [ "$1" = --keyring ]; then keyring=$2; else mirror=$2; fi
      shift
      ;;
    --help) echo "$usage" && exit ;;
    -*) refuse "Unknown option $1." ;;
    *)
      [ -z "$architecture" ] || refuse "Unexpected argument $1."
      architecture=$1
      ;;
  esac
  shift
done

if $is_verified; then
  [ -n "$keyring" ] || refuse "--verified needs --keyring FILE. $keyring_help"

  # npm runs this script in the clone, but a relative path starts where the command was typed.
  typed_in=$PWD
  if [ "${npm_lifecycle_event:-}" = pack:deb ]; then typed_in=${INIT_CWD:-$PWD}; fi
  keyring=$(cd "$typed_in" && realpath --canonicalize-missing -- "$keyring")

  if [ ! -f "$keyring" ] || [ ! -r "$keyring" ]; then refuse "Cannot read the keyring $keyring. $keyring_help"; fi
  if grep -q '^-----BEGIN PGP' "$keyring"; then refuse "$keyring is a text file. Convert it with gpg --dearmor."; fi
elif [ -n "$keyring$mirror" ]; then
  refuse '--keyring and --mirror need --verified.'
fi

architecture=${architecture:-$(dpkg --print-architecture)}
case $architecture in
  amd64) platform=linux-x64 strip=x86_64-linux-gnu-strip ;;
  arm64) platform=linux-arm64 strip=aarch64-linux-gnu-strip ;;
  *) refuse "unknown architecture $architecture (architectures: amd64, arm64)" ;;
esac

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/program" "$work/node"

if $is_verified; then
  mirror=${mirror:-https://nodejs.org/dist}
  fetch_verified_node "$work/node" "$platform" "$keyring" "${mirror%/}"
else
  fetch_npm_node "$work/node" "$platform"
fi
node_version=$(cat "$work/node/version")
node_origin=$(cat "$work/node/origin")
if command -v "$strip" > /dev/null; then
  $strip "$work/node/bin/node"
else
  echo "pack.sh: $strip (binutils) is missing, so Node.js keeps its symbols" >&2
fi

npm pack --loglevel=error --pack-destination "$work" "$here/../.." > /dev/null
tar -C "$work/program" --strip-components=1 -xzf "$work"/conclave-*.tgz
release=$(node -p 'require(process.argv[1]).version' "$work/program/package.json")
# A build with a newer Node.js is an upgrade for apt, even if Conclave has not changed.
version=$release+node$node_version

root=$work/root
lib=$root/usr/lib/conclave
doc=$root/usr/share/doc/conclave
install -d "$lib/deploy" "$doc" "$root/DEBIAN" "$root/usr/bin" "$root/usr/share/man/man1" "$root/usr/share/lintian/overrides" \
  "$root/usr/lib/systemd/system" "$root/usr/lib/sysusers.d"
install -m 755 "$work/node/bin/node" "$lib/node"
(cd "$work/program" && cp -r bin dist package.json cluster.config.json cluster.schema.json "$lib" &&
  cp -r README.md SECURITY.md docs examples monitoring "$doc")
# Minimal systems skip /usr/share/doc, so files that the setup needs are not there.
install -m 755 "$work/program/deploy/certbot-hook.sh" "$work/program/deploy/copy-backups.sh" "$lib/deploy"
install -m 644 "$work/program/deploy/rehearsal.config.json" "$lib/deploy"
ln -s ../../../lib/conclave/cluster.schema.json "$doc"
# Without its first line, no other Node.js starts the program.
sed -i 1d "$lib/bin/conclave.js"

# The command and the units are those of an installation with npm, at another place.
place() { sed 's#/usr/bin/node /opt/conclave/node_modules/conclave/#/usr/lib/conclave/node /usr/lib/conclave/#' "$here/../$1"; }
place conclave > "$root/usr/bin/conclave"
for unit in conclave@.service conclave-address@.service conclave-backup.service conclave-backup.timer; do
  place $unit > "$root/usr/lib/systemd/system/$unit"
done
echo 'u conclave - "Conclave chat" /var/lib/conclave' > "$root/usr/lib/sysusers.d/conclave.conf"

(cat "$here/copyright" && echo && cat "$here/../../LICENSE") > "$doc/copyright"
gzip -9n < "$work/node/LICENSE" > "$doc/node-licenses.txt.gz"
gzip -9n < "$lib/dist/LICENSES.txt" > "$doc/library-licenses.txt.gz"
node "$here/add-node-to-sbom.js" "$lib/dist/sbom.cdx.json" "$node_version" "$node_origin" > "$doc/sbom.cdx.json"
rm "$lib/dist/LICENSES.txt" "$lib/dist/sbom.cdx.json"
gzip -9n < "$work/program/CHANGELOG.md" > "$doc/NEWS.md.gz"
printf 'conclave (%s) stable; urgency=medium\n\n  * See NEWS.md.gz.\n\n -- Conclave <conclave@example.com>  %s\n' \
  "$version" "$(date -R)" | gzip -9n > "$doc/changelog.gz"
gzip -9n < "$here/conclave.1" > "$root/usr/share/man/man1/conclave.1.gz"
cp "$here/lintian-overrides" "$root/usr/share/lintian/overrides/conclave"
install -m 755 "$here/preinst" "$here/postinst" "$here/prerm" "$here/postrm" "$root/DEBIAN"
size=$(du -sk --apparent-size "$root/usr" | cut -f 1)
sed "s/@VERSION@/$version/; s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$size/" "$here/control" > "$root/DEBIAN/control"
# The description is the last field, so these lines continue it.
echo " $node_origin" | fmt -w 78 >> "$root/DEBIAN/control"
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum > DEBIAN/md5sums)
chmod -R u=rwX,go=rX "$root"
chmod 644 "$lib/bin/conclave.js"
chmod 755 "$root/usr/bin/conclave"

dpkg-deb --root-owner-group --build "$root" "conclave_${release}_$architecture.deb"
echo "pack.sh: $node_origin" >&2
$is_verified || echo "pack.sh: For the Node.js project's signed build, run: $verified_command" >&2
