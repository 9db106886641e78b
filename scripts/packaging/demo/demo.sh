#!/usr/bin/env bash
# Runs the demo from this release. Maven downloads PostgreSQL and Kafka. Options: ./demo.sh --help
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -u

dist=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd -P) || exit 3
readonly dist root=$dist/demo script=demo.sh module=.
# shellcheck source=scripts/launch.sh
. "$root/launch.sh"

for argument in "$@"; do
  case $argument in
    -h | --help) exec cat "$root/usage.txt" ;;
  esac
done

find_java
command -v mvn >/dev/null || fail "no mvn found. [Hint: install Maven 3.10 or newer]"
mkdir -p "$root/target" && [ -w "$root/target" ] || fail "cannot write to $root/target. [Hint: run a copy of the release]"
echo "Resolving PostgreSQL and Kafka (the first run downloads them) ..." >&2
if ! mvn -B -q -f "$root/pom.xml" -pl .,:outbox-runtime-kafka-4.4,:outbox-runtime-connect-4.4 process-resources \
  </dev/null >"$build_log" 2>&1; then
  tail -n 40 "$build_log" >&2
  fail "Maven failed. [Hint: see $build_log]"
fi
class_path=$root/lib/*:$(cat "$class_path_file")
run_demo -Doutbox.demo.archive="$dist/outbox-connect-@project.version@.zip" org.outboxconnect.demo.Demo "$@"
