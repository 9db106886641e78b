#!/usr/bin/env bash
# Measures ours against the alternative: builds what is missing, then runs the pairs.
# Options and exit codes: ./bench.sh --help
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -u

root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd -P) || exit 3
readonly root script=bench.sh module=testing/benchmarks
readonly monitor=replication-slot-monitor/target/replication-slot-monitor.jar
jar=operations/target/outboxctl.jar
# shellcheck source=scripts/launch.sh
. "$root/scripts/launch.sh"

# Without a JDK or a build: a test keeps the text equal to the options.
for argument in "$@"; do
  case $argument in
    -h | --help) exec cat "$root/testing/benchmarks/usage.txt" ;;
  esac
done

# launch.sh checks one jar at a time, and builds the modules that are named before /target.
find_java
if ! is_built || ! jar=$monitor is_built; then
  jar=operations,$monitor build
fi
prepare
# Figures of two states of the code must not meet in one results file.
state=$(git -C "$root" describe --always --dirty 2>/dev/null || echo unknown)
exec "$java" -Doutbox.root="$root" -Doutbox.state="$state" --enable-native-access=ALL-UNNAMED \
  -cp "$class_path" org.outboxconnect.bench.BenchCommand "$@"
