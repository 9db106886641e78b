#!/usr/bin/env bash
# Runs deploy/compose.yaml from a release folder, with every service except Grafana. It takes several minutes.
#
#   testing/verify-compose.sh [RELEASE FOLDER]                        default: target/dist, from scripts/release
#   testing/with-containers.sh --compose testing/verify-compose.sh    without an engine or an image registry
#
# Needs curl, jq and the ports of compose.yaml. It uses a Compose project of its own, and removes it at the end.
set -euo pipefail
cd "${1:-$(dirname "$0")/../target/dist}"
export COMPOSE_PROJECT_NAME=outbox-verify-$$
readonly SERVERS=(postgres kafka connect monitor orders prometheus)
readonly ORDERS=http://127.0.0.1:8080 MONITOR=http://127.0.0.1:9188 PROMETHEUS=http://127.0.0.1:9090/api/v1

compose() { docker compose --progress quiet -f deploy/compose.yaml --profile observability "$@"; }
step() { printf '%4d s  %s\n' "$SECONDS" "$1"; }
request() { curl -fsS --noproxy '*' --max-time 30 "$@"; }

fail() {
  printf 'verify-compose: %s\n' "$1" >&2
  exit 1
}

clean_up() {
  [ $? = 0 ] || compose logs --tail 30 >&2
  compose down --volumes --rmi local
}

# holds URL JQ-FILTER
holds() { request "$1" | jq -e "$2" >/dev/null; }

# await DESCRIPTION COMMAND...
await() {
  local deadline=$((SECONDS + 240))
  until "${@:2}"; do
    [ $SECONDS -lt $deadline ] || fail "timed out waiting until $1"
    sleep 1
  done
  step "$1"
}

up() {
  compose up --wait --wait-timeout 600 install "${SERVERS[@]}"
  compose up --detach --no-deps spill
  local service container users
  for service in "${SERVERS[@]}"; do
    container=$(compose ps -q "$service")
    [ "$(docker inspect -f '{{.State.Health.Status}}' "$container")" = healthy ] || fail "$service is not healthy"
    users=$(docker top "$container" -o pid,uid)
    awk 'NR > 1 && $2 == 0 { root = 1 } END { exit root || NR < 2 }' <<<"$users" || fail "$service runs as root"
  done
  step "$1: all services are healthy and none runs as root"
}

orders=()
place_order() {
  orders+=("$(request -H 'Content-Type: application/json' -d '{"total": 12.5}' $ORDERS/orders | jq -er .id)")
}

all_shipped_once() {
  local order
  for order in "${orders[@]}"; do holds "$ORDERS/shipments?orderId=$order" 'length == 1' || return 1; done
}

last_is_waiting() { holds "$ORDERS/shipments?orderId=${orders[-1]}" 'length == 0' || fail 'shipped without the relay'; }

has_spill_checked() {
  [ "$(compose exec -T postgres psql -XAt -U postgres outbox -c 'SELECT spill_checked_at IS NOT NULL FROM outbox_slots')" = t ]
}

trap clean_up EXIT
compose build
up 'first up'
[ "$(compose run --rm --no-deps -T install id -u)" != 0 ] || fail 'install runs as root'
place_order
await 'an order is shipped' all_shipped_once
await 'the monitor sees the connector and has no findings' \
  holds $MONITOR/api/v1/slots '(.connectors | length) == 1 and .findings == []'
await 'spill has checked the slot' has_spill_checked
await 'Prometheus scrapes the monitor' holds $PROMETHEUS/targets '[.data.activeTargets[].health] == ["up"]'
files=(deploy/prometheus/*.rules.yml)
await 'Prometheus evaluates every rule file' holds $PROMETHEUS/rules \
  ".data.groups | ([.[].file] | unique | length) == ${#files[@]} and all(.[].rules[]; .health == \"ok\")"

compose stop connect
place_order
await 'with Connect stopped, the monitor reports late events' \
  holds $MONITOR/api/v1/slots 'any(.findings[]; .finding == "oldest_unpublished_too_old")'
await 'Prometheus fires the alert' holds $PROMETHEUS/alerts \
  'any(.data.alerts[]; .labels.alertname == "OutboxOldestUnpublishedTooOld" and .state == "firing")'
last_is_waiting
compose start connect
await 'after the restart, the waiting order is shipped' all_shipped_once
await 'the findings clear' holds $MONITOR/api/v1/slots '.findings == []'

up 'second up'
compose stop connect
place_order
last_is_waiting
compose down
up 'down and up'
place_order
await 'every order has one shipment, including the one that waited' all_shipped_once
compose run --rm --no-deps -T install outboxctl status
step PASSED
