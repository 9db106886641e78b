#!/usr/bin/env bash
# Runs a command with a private Docker engine and stand-ins for the PostgreSQL and Kafka images, so that
# Testcontainers works without an image registry.
#
#   testing/with-containers.sh COMMAND...              the command has no network: use mvn -o
#   testing/with-containers.sh --compose COMMAND...    adds "docker compose" and the stand-ins for deploy/compose.yaml
#   testing/with-containers.sh --no-engine COMMAND...  hides the engine sockets in /run, to test skipping
#
# Needs root on Debian 12, and "mvn process-classes -pl testing/embedded-stack -am" for the binaries.
# --compose also needs micromamba and Debian's postgresql-client. There is no stand-in for Grafana.
# Installs nothing: the engine is unpacked into a temporary folder, which is deleted at the end.
set -euo pipefail
umask 022
root=$(cd "$(dirname "$0")/.." && pwd)
readonly root STACK=$root/testing/embedded-stack
readonly POSTGRES_IMAGE=outbox-stand-in/postgres:19 KAFKA_IMAGE=outbox-stand-in/kafka:4.4
readonly JRE_IMAGE=outbox-stand-in/jre:25 PROMETHEUS_IMAGE=outbox-stand-in/prometheus:2
readonly PACKAGES=(docker.io containerd runc tini iptables libip4tc2 libip6tc2 libxtables12 libnftnl11
  libnetfilter-conntrack3 libnfnetlink0 libdevmapper1.02.1 busybox)

fail() {
  printf 'with-containers: %s\n' "$1" >&2
  exit 1
}

unpack_engine() {
  local package
  (cd "$work" && apt-get download -qq -o APT::Sandbox::User=root "${PACKAGES[@]}" "$@") ||
    fail 'cannot download the engine. [Hint: run apt-get update]'
  for package in "$work"/*.deb; do dpkg -x "$package" "$work/engine"; done
  ln -s xtables-nft-multi "$work/engine/usr/sbin/iptables"
  mkdir -p "$work/bin" "$work/client/cli-plugins"
  ln -s "$work/engine/usr/bin/docker" "$work/bin/"
}

install_compose() {
  micromamba create -y -q -p "$work/compose" -c conda-forge docker-compose=2.40 </dev/null >/dev/null ||
    fail 'cannot install Compose from conda-forge. [Hint: put micromamba on the PATH]'
  ln -s "$work/compose/bin/docker-compose" "$work/client/cli-plugins/"
}

# Copies the shared libraries that these programs load into the image.
add_libraries() {
  { ldd "$@" 2>/dev/null || true; } | grep -oE '\s/(usr/)?lib[^ ]*\.so[^ ]*' | sort -u | xargs cp -Ln --parents -t "$image"
}

# Starts a root file system with BusyBox. Users, folders, volumes and entry points follow the official images.
#   new_image USER UID FOLDER...    The user owns the folders.
new_image() {
  local user=$1 uid=$2 name
  shift 2
  image=$work/image
  mkdir -p "$image"/{bin,etc,opt,tmp,usr/bin}
  chmod 1777 "$image/tmp"
  cp "$work/engine/bin/busybox" "$image/bin/"
  for name in $("$image/bin/busybox" --list); do [ "$name" = busybox ] || ln -s busybox "$image/bin/$name"; done
  ln -s /bin/env "$image/usr/bin/"
  add_libraries "$image/bin/busybox"
  printf 'root:x:0:0::/:/bin/sh\n%s:x:%s:%s::/nonexistent:/bin/sh\n' "$user" "$uid" "$uid" >"$image/etc/passwd"
  printf 'root:x:0:\n%s:x:%s:\n' "$user" "$uid" >"$image/etc/group"
  for name in "$@"; do install -d -o "$uid" -g "$uid" "$image$name"; done
}

add_programs() {
  cp -L "$@" "$image/bin/"
  add_libraries "$@"
}

add_java() {
  local java
  java=$(dirname "$(dirname "$(readlink -f "$(type -P java)")")")
  tar -C "$java" -ch --ignore-failed-read --exclude=src.zip --exclude=ct.sym --warning=none bin/java conf lib | tar -x -C "$image/opt"
  add_libraries "$java"/bin/java "$java"/lib/{server/libjvm,libzip,libnet,libnio}.so
}

# Writes standard input to an executable file in the image.
add_script() { install -D -m 755 /dev/stdin "$image$1"; }

import_image() {
  local name=$1
  shift
  tar -C "$image" --numeric-owner -c . | docker import -c 'ENV PATH=/opt/bin:/usr/local/bin:/bin' "$@" - "$name" >/dev/null
  rm -rf "$image"
}

build_postgres() {
  new_image postgres 999 /var/lib/postgresql /var/run/postgresql
  add_programs /bin/bash
  [ ! -d "$work/compose" ] || add_programs "$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -1)"/{psql,pg_isready}
  unzip -p "$STACK"/target/postgres-binaries/*-19.*.jar '*.txz' | tar -xJ -C "$image/opt"
  add_libraries "$image"/opt/bin/* "$image"/opt/lib/postgresql/{plpgsql,pgoutput}.so
  # Testcontainers expects two starts in the log, as the official image has.
  add_script /bin/docker-entrypoint.sh <<'SCRIPT'
#!/bin/bash
set -e
shopt -s nullglob
export PGDATA=/var/lib/postgresql/19/docker PGHOST=/tmp
if [ ! -s $PGDATA/PG_VERSION ]; then
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --no-sync -E UTF8 -A trust -U "$POSTGRES_USER" --pwfile /tmp/password
  echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
  echo "CREATE DATABASE \"$POSTGRES_DB\"" | postgres --single -F postgres
  pg_ctl -w -o "-F -c listen_addresses=''" start
  for file in /docker-entrypoint-initdb.d/*.sql; do psql -v ON_ERROR_STOP=1 -f "$file" "$POSTGRES_DB" "$POSTGRES_USER"; done
  pg_ctl -w stop
fi
exec "$@" -c 'listen_addresses=*'
SCRIPT
  import_image "$POSTGRES_IMAGE" -c 'USER postgres' -c 'VOLUME /var/lib/postgresql' \
    -c 'ENTRYPOINT ["docker-entrypoint.sh"]' -c 'CMD ["postgres"]'
}

build_kafka() {
  new_image appuser 1000 /var/lib/kafka/data
  add_programs /bin/bash
  add_java
  local runtime
  for runtime in kafka connect; do
    mkdir -p "$image/opt/kafka/$runtime"
    tr : '\n' <"$STACK/runtimes/$runtime-4.4/target/classpath" | xargs -d '\n' cp -t "$image/opt/kafka/$runtime"
  done
  cp "$STACK/src/main/resources/org/outboxconnect/stack/process/log4j2.properties" "$image/opt/kafka/"
  add_script /opt/bin/run-class <<'SCRIPT'
#!/bin/bash
exec java -Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile=/opt/kafka/log4j2.properties \
  -cp "/opt/kafka/$1/*" "${@:2}"
SCRIPT
  add_script /opt/kafka/bin/connect-distributed.sh <<'SCRIPT'
#!/bin/bash
exec run-class connect org.apache.kafka.connect.cli.ConnectDistributed "$@"
SCRIPT
  # KAFKA_NODE_ID=1 becomes node.id=1.
  add_script /etc/kafka/docker/run <<'SCRIPT'
#!/bin/bash
set -e
for variable in "${!KAFKA_@}"; do
  key=${variable#KAFKA_}
  key=${key,,}
  echo "${key//_/.}=${!variable}"
done >/tmp/server.properties
run-class kafka kafka.tools.StorageTool format --ignore-formatted -t "$CLUSTER_ID" -c /tmp/server.properties
exec run-class kafka kafka.Kafka /tmp/server.properties
SCRIPT
  import_image "$KAFKA_IMAGE" -c 'USER appuser' -c 'VOLUME /var/lib/kafka/data' -c 'CMD ["/etc/kafka/docker/run"]'
}

# Like eclipse-temurin, it runs as root and has an entry point.
build_jre() {
  new_image nobody 65534
  add_programs /bin/bash
  add_java
  import_image "$JRE_IMAGE" -c 'ENV JAVA_HOME=/opt' -c 'ENTRYPOINT ["env"]'
}

build_prometheus() {
  new_image nobody 65534 /prometheus
  add_programs "$work/engine/usr/bin/prometheus"
  import_image "$PROMETHEUS_IMAGE" -c 'USER nobody' -c 'VOLUME /prometheus' -c 'ENTRYPOINT ["prometheus"]' \
    -c 'CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]'
}

start_engine() {
  ip link set lo up
  export DOCKER_HOST=unix://$work/docker.sock DOCKER_CONFIG=$work/client PATH=$work/bin:$PATH
  printf '{"deprecated-key-path": "%s/key.json"}\n' "$work" >"$work/daemon.json"
  # Even with --iptables=false, network aliases need iptables: it redirects DNS inside each container.
  PATH=$work/engine/usr/sbin:$work/engine/usr/bin:$PATH \
    XTABLES_LIBDIR=$(printf '%s' "$work"/engine/usr/lib/*/xtables) \
    LD_LIBRARY_PATH=$(printf '%s:' "$work"/engine/{,usr/}lib/*-linux-gnu)/usr/lib \
    dockerd -H "$DOCKER_HOST" --config-file "$work/daemon.json" --data-root "$work/data" --exec-root "$work/exec" \
    --pidfile "$work/docker.pid" --iptables=false >"$work/docker.log" 2>&1 &
  engine=$!
  trap 'kill "$engine" 2>/dev/null && wait "$engine" || true' EXIT
  local deadline=$((SECONDS + 120))
  until docker info >/dev/null 2>&1; do
    if ! kill -0 "$engine" 2>/dev/null || [ $SECONDS -gt $deadline ]; then
      tail -20 "$work/docker.log" >&2
      fail 'the engine did not start'
    fi
    sleep 1
  done
}

[ $# -gt 0 ] || fail 'no command. [Hint: testing/with-containers.sh [--compose | --no-engine] COMMAND...]'
[ "$(id -u)" = 0 ] || fail 'namespaces and the engine need root'

# Both modes mount an empty /run, so that Testcontainers cannot fall back to the machine's own engine.
case $1 in
  --no-engine)
    shift
    exec unshare --mount env -u DOCKER_HOST sh -c 'mount -t tmpfs tmpfs /run && exec "$@"' sh "$@"
    ;;
  --in-namespace)
    work=$2
    shift 2
    mount -t tmpfs tmpfs /run
    start_engine
    build_postgres
    build_kafka
    if [ -d "$work/compose" ]; then
      build_jre
      build_prometheus
      export POSTGRES_IMAGE KAFKA_IMAGE JRE_IMAGE PROMETHEUS_IMAGE
    fi
    export TESTCONTAINERS_OUTBOX_POSTGRES_IMAGE=$POSTGRES_IMAGE TESTCONTAINERS_OUTBOX_KAFKA_IMAGE=$KAFKA_IMAGE
    export TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1
    export JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -Dapi.version=1.41"
    "$@"
    ;;
  *)
    [ -d "$STACK/target/postgres-binaries" ] ||
      fail 'the binaries for the images are missing. [Hint: mvn process-classes -pl testing/embedded-stack -am]'
    work=$(mktemp -d "${TMPDIR:-/tmp}/outbox-engine-XXXXXX")
    trap 'rm -rf "$work"' EXIT
    if [ "$1" = --compose ]; then
      shift
      unpack_engine prometheus
      install_compose
    else
      unpack_engine
    fi
    unshare --net --mount "$0" --in-namespace "$work" "$@"
    ;;
esac
