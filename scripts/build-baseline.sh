#!/usr/bin/env bash
# Builds a release of testing/compatibility/releases.txt from git history. The tests of that module call it.
# Usage: scripts/build-baseline.sh VERSION [MAVEN ARGUMENT...]
#
# All clones share the builds in ${XDG_CACHE_HOME:-~/.cache}/outbox-connect/releases, and several may run this at once.
# testing/compatibility/target/baseline/VERSION becomes a link to a build, which has the folders "tree" and "artifacts".
# Without the commit in git history, VERSION.skipped gives the reason; with CI=true that is an error.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd -P)
readonly LINKS=$root/testing/compatibility/target/baseline
readonly CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/outbox-connect/releases
readonly MAVEN_ARGUMENTS=("${@:2}")

provide() {
  local version=$1 commit=$2 modules=$3 entry reason
  # A build depends on the commit, the modules and the steps below.
  entry=$CACHE/$commit-$({ echo "$modules" && declare -f build trim_build; } | sha256sum | cut -c1-8)
  if [ ! -d "$entry" ]; then
    reason=$(missing_history "$commit")
    if [ -n "$reason" ]; then
      skip "$version" "$reason"
      return
    fi
    (
      flock 9 # Maven inherits the lock, and so keeps it if only this script is killed
      if [ ! -d "$entry" ]; then
        echo "Building release $version in $entry"
        build "$commit" "$modules" "$entry.partial"
        mv "$entry.partial" "$entry"
      fi
    ) 9>"$entry.lock"
  fi
  rm -f "$LINKS/$version.skipped"
  ln -sfn "$entry" "$LINKS/$version.$$"
  mv -T "$LINKS/$version.$$" "$LINKS/$version" # a running test never misses the link
}

# Prints why the commit is not available; prints nothing if it is.
missing_history() {
  if ! command -v git >/dev/null; then
    echo "git is not installed"
  elif [ ! -e "$root/.git" ]; then # a repository that merely surrounds this tree does not count
    echo "$root is not a git clone"
  elif ! error=$(git -C "$root" cat-file -e "$1^{commit}" 2>&1); then
    echo "git cannot read it in $root, which may be a shallow clone (${error%%$'\n'*})"
  fi
}

skip() {
  local message="release $1 is not available: $2. [Hint: build in a full clone; git fetch --unshallow completes a shallow one]"
  if [ "${CI:-}" = true ]; then
    echo "ERROR: CI=true requires the compatibility checks, but $message" >&2
    exit 1
  fi
  echo "$message" >"$LINKS/$1.skipped"
  echo "SKIPPED compatibility checks: $message"
}

build() {
  local commit=$1 modules=":outbox-${2// /,:outbox-}" folder=$3
  rm -rf "$folder" # left by a build that failed or was killed
  mkdir -p "$folder/tree" "$folder/artifacts"
  git -C "$root" archive "$commit" | tar -x -C "$folder/tree" --exclude=src/test
  cd "$folder/tree"
  trim_build

  # Never "install": the POMs of the first releases have the same version.
  if ! env -u MAVEN_ARGS -u MAVEN_BASEDIR MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m" \
    "${MAVEN:-mvn}" -B -ntp -T1 "${MAVEN_ARGUMENTS[@]}" package -pl "$modules" -am -Dmaven.test.skip -Dmaven.antrun.skip -Doutbox.commit="$commit" \
    -Denforcer.skip -Dmdep.skip -Dforbiddenapis.skip -Dspotless.skip </dev/null >"$folder/build.log" 2>&1; then
    tail -n 40 "$folder/build.log" >&2
    echo "ERROR: cannot build commit $commit. [Hint: the full log is $folder/build.log]" >&2
    exit 1
  fi
  find . -regex '.*/target/[^/]*\.\(jar\|zip\)' ! -name 'original-*' -exec mv -t "$folder/artifacts" {} +
  find . -type d \( -name target -o -name src \) -prune -exec rm -rf {} +
}

# The releases have no switches for these steps, which take most of the time and change nothing that a test uses:
# Error Prone and doclint, the test libraries, and all archives but the plugin's full zip.
trim_build() {
  sed -i -e '/<annotationProcessorPaths>/,/<\/annotationProcessorPaths>/d' -e '/-Xplugin:ErrorProne/d' -e '/-Werror/d' \
    -e '/-Xdoclint/d' pom.xml
  sed -i '/<format>tar.gz</d' connect-plugin/src/main/assembly/full.xml
  find . -name pom.xml -exec perl -0pi -e '
    s{<dependency>.*?</dependency>}{$& =~ s/.*>outbox-(embedded-stack|test-support|store-contract)<.*<scope>test<.*//sr}gse;
    s{<execution>.*?</execution>}{$& =~ s/.*<id>(slim-archives|sdk-for-archive|sdk-licenses)<.*//sr}gse' {} +
}

read -r version commit modules < <(awk -v version="${1:-}" '/^[0-9]/ && $1 == version' "$root/testing/compatibility/releases.txt") || {
  echo "ERROR: [${1:-}] is not a release. [Hint: name a version of testing/compatibility/releases.txt]" >&2
  exit 2
}
mkdir -p "$CACHE" "$LINKS"
provide "$version" "$commit" "$modules"
