#!/bin/sh
# Fetches a node's nightly backups into TARGET/backups, and its /etc/conclave into TARGET/etc-DATE. With
# HOST:FOLDER, it fetches only the backups in that folder. See docs/guides/backups.md.
#
# It only adds files, so an emptied or damaged original cannot harm the copy. "conclave backup --prune" then
# deletes old backups, once it has verified a recent one.
set -eu
if [ $# -ne 2 ]; then echo 'usage: copy-backups.sh HOST[:/FOLDER] TARGET' >&2 && exit 2; fi

umask 077
mkdir -p -- "$2/backups"
cd -P -- "$2"
exec 9< .
flock -n 9 || { echo "Another copy into $2 is still running. Let it finish, or end it." >&2 && exit 1; }

# A transfer that fails in part must not keep the rest from being copied and checked.
status=0

case $1 in
  *:/*) source=$1 ;;
  *)
    etc=etc-$(date -u +%FT%H%M%SZ)
    rsync -a --ignore-existing -- "$1:/etc/conclave/" "$etc" || status=1
    # The backups may have moved to another disk. As in systemd, the last assignment counts.
    folder=$(sed -n 's/^ *BACKUP_FOLDER *= *//p' "$etc/backup.env" 2> /dev/null | tail -n 1 | tr -d "\"'\r")
    source=$1:${folder:-/var/backups/conclave}

    # One folder for each change of the configuration is enough.
    previous=$(find . -maxdepth 1 -name 'etc-*' ! -name "$etc" | sort | tail -n 1)
    if diff -r --no-dereference "$previous" "$etc" > /dev/null 2>&1; then rm -rf "$etc"; fi
    ;;
esac

# Backups share their uploads through hard links, but rsync does not link to a file that --ignore-existing
# skips. So it first builds the whole original in .incoming, with links to what the copy already has.
rm -rf .incoming
mkdir .incoming
rsync -rtH --no-inc-recursive --link-dest=../backups --exclude='*.part' --include='/nightly-*' --exclude='/*' \
  -- "$source/" .incoming || status=1
rsync -rt --ignore-existing --link-dest=../.incoming .incoming/ backups
rm -rf .incoming

conclave backup --prune backups

# The receipt tells "conclave doctor" of the copy. A key that may only read cannot leave one, which is no fault.
if [ $status -eq 0 ]; then
  date -u +%FT%TZ > .last-copy
  rsync -I -- .last-copy "$source/last-copy" 2> /dev/null || true
  rm .last-copy
fi
exit $status
