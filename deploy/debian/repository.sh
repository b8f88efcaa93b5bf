#!/bin/sh
# Adds packages to a signed apt repository in a folder, which any web server can serve. Needs gpg, and
# dpkg-dev for dpkg-scanpackages.
# Usage: repository.sh FOLDER GPG-KEY FILE.deb...
set -eu
[ $# -ge 3 ] || { echo 'usage: repository.sh FOLDER GPG-KEY FILE.deb...' >&2 && exit 2; }
folder=$1 key=$2
shift 2
gpg --list-secret-keys "$key" > /dev/null

mkdir -p "$folder"
for file; do
  # Earlier versions stay, so that a machine can go back.
  # shellcheck disable=SC2016 # dpkg-deb expands these fields.
  name=$(dpkg-deb --show --showformat '${Package}_${Version}_${Architecture}.deb' "$file")
  install -m 644 "$file" "$folder/$name"
done
# GNUPGHOME may be a relative path, so gpg runs in the current folder.
(cd "$folder" && dpkg-scanpackages --multiversion . > Packages)
printf 'Origin: Conclave\nLabel: Conclave\nDate: %s\nSHA256:\n %s %s Packages\n' "$(date -Ru)" \
  "$(sha256sum < "$folder/Packages" | cut -d ' ' -f 1)" "$(wc -c < "$folder/Packages")" |
  gpg --local-user "$key" --digest-algo SHA512 --clearsign > "$folder/InRelease.new"
mv "$folder/InRelease.new" "$folder/InRelease"
gpg --armor --export "$key" > "$folder/conclave.asc"
