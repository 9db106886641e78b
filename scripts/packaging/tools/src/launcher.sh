#!/bin/sh
# Runs lib/NAME.jar, where NAME is the name of this file in bin/.
#
#   JAVA_HOME   Java 25 or newer (default: the java on the PATH)
#   JAVA_OPTS   JVM options, separated by spaces. They follow those in lib/NAME.options, which the tools' image has.

# Sets "resolved" to the file behind any symbolic links.
resolve() {
  resolved=$1
  case $resolved in */*) ;; *) resolved=./$resolved ;; esac
  while [ -h "$resolved" ]; do
    link=$(readlink "$resolved") || exit 1
    case $link in
      /*) resolved=$link ;;
      *) resolved=${resolved%/*}/$link ;;
    esac
  done
}

fail() {
  printf '%s: %s\n' "$tool" "$1" >&2
  exit 127
}

resolve "$0"
tool=${resolved##*/}
jar=$(CDPATH='' cd -P -- "${resolved%/*}/.." && pwd)/lib/$tool.jar
[ -r "$jar" ] || fail "cannot read $jar. [Hint: link to this script instead of copying it out of its folder]"

if [ -n "${JAVA_HOME:-}" ]; then
  java=$JAVA_HOME/bin/java
  [ -x "$java" ] || fail "$java is not an executable file. [Hint: correct or unset JAVA_HOME]"
else
  java=$(command -v java) || fail 'java is not on the PATH. [Hint: install Java 25 or newer, or set JAVA_HOME]'
fi

# Reading the runtime's "release" file avoids starting a second JVM.
resolve "$java"
release=${resolved%/*}/../release
if [ -r "$release" ]; then
  version=$(sed -n 's/^JAVA_VERSION="\(.*\)".*/\1/p' "$release")
else
  version=$("$java" -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p')
fi
case ${version%%[!0-9]*} in
  [0-9] | 1[0-9] | 2[0-4]) fail "$java is Java $version. [Hint: set JAVA_HOME to Java 25 or newer]" ;;
esac

# This command ends before the optimizing compiler pays off, and is often run beside a busy relay.
[ "${1:-}" != status ] || JAVA_OPTS="-XX:TieredStopAtLevel=1 ${JAVA_OPTS:-}"

set -- -jar "$jar" "$@"
set -f # JAVA_OPTS is split into words, but * stays as it is.
# shellcheck disable=SC2086
set -- ${JAVA_OPTS:-} "$@"
options=${jar%.jar}.options
[ ! -r "$options" ] || set -- "@$options" "$@"

# This option silences the JVM's warning about Protobuf, which Firestore's client uses.
exec "$java" --sun-misc-unsafe-memory-access=allow "$@"
