#!/usr/bin/env bash
# Builds what is missing, then runs the whole pipeline once on the embedded stack.
# Options and exit codes: ./demo.sh --help
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -u

root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd -P) || exit 3
module=examples/demo
# Only these need the vendors' SDKs.
if [[ " $* " =~ \ --store[=\ ](mongodb|dynamodb|firestore)\  ]]; then
  module=examples/document-stores
  export NO_GCE_CHECK=true
fi
readonly root script=demo.sh module
# shellcheck source=scripts/launch.sh
. "$root/scripts/launch.sh"

# Without a JDK or a build: a test keeps the text equal to the options.
for argument in "$@"; do
  case $argument in
    -h | --help) exec cat "$root/examples/demo/usage.txt" ;;
  esac
done

prepare
run_demo org.outboxconnect.demo.Demo "$@"
