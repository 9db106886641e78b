#!/usr/bin/env bash
# Installs deploy/helm/outbox-connect into a private kube-apiserver, and runs its pods' commands against a private
# PostgreSQL. There is no kubelet, operator or Connect worker: no container starts, and no NetworkPolicy is enforced.
#
# Needs on the PATH: helm, kubectl, kube-apiserver, etcd (conda-forge: kubernetes-helm, kubernetes-client,
# kubernetes-server, etcd), the server programs of PostgreSQL 17 or later, promtool, a JDK, jq, curl, openssl and python3.
#
#   BUILD  a checkout in which operations and replication-slot-monitor are packaged. Default: this one.
#   CRDS   a folder with the CRDs of KafkaConnect, KafkaConnector, ServiceMonitor, PrometheusRule and CloudNativePG's Cluster.
#          Default: stand-ins, which accept any content.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
readonly root CHART=$root/deploy/helm/outbox-connect BUILD=${BUILD:-$root}
# Quotes, YAML syntax, and what Kubernetes would expand.
readonly DATABASE='shop: #1' WRITER='no: "a" $(PGHOST) $$' SCHEMA='Odd "one"'
readonly RESTRICTED='{"runAsNonRoot": true, "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]},
  "seccompProfile": {"type": "RuntimeDefault"}}'

fail() {
  printf 'verify-chart: %s\n' "$1" >&2
  exit 1
}

step() { printf '%s\n' "$1"; }
quietly() { "$@" >"$work/out" 2>&1 || { cat "$work/out" >&2; fail "failed: $*"; }; }
equal() { [[ $2 == "$3" ]] || fail "$1: expected [$2], found [$3]"; }
sql() { PGPASSWORD=admin psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$pg_port" -U admin -d "${2:-$DATABASE}" -c "$1"; }
field() { kubectl get "$1" -o json | jq -cr "$2"; }

await() {
  local deadline=$((SECONDS + 120))
  until "$@" >"$work/awaited" 2>&1; do
    ((SECONDS < deadline)) || { tail "$work/awaited" "$work"/*.log >&2; fail "timed out: $*"; }
    sleep 0.2
  done
}

stop() {
  local pid data
  for pid in $(jobs -p | tac); do { kill -9 "$pid" && wait "$pid"; } 2>/dev/null || true; done
  for data in data standby; do
    [[ ! -f $work/pg/$data/postmaster.pid ]] || as_postgres pg_ctl -s -D "$data" -m immediate stop
  done
  rm -rf "$work"
}

# PostgreSQL does not run as root.
as_postgres() (
  cd "$work/pg"
  if ((EUID == 0)); then setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "$@"; else "$@"; fi
)

start_postgres() {
  mkdir "$work/pg"
  echo admin >"$work/pg/password"
  if ((EUID == 0)); then chmod 711 "$work" && chown -R nobody "$work/pg"; fi
  quietly as_postgres initdb -D data -U admin --pwfile=password -A scram-sha-256 -E UTF8 --no-sync
  quietly as_postgres pg_ctl -D data -l log start \
    -o "-h 127.0.0.1 -p $pg_port -k '' -c wal_level=logical -c fsync=off"
  sql "CREATE DATABASE \"$DATABASE\"" postgres
  sql "CREATE ROLE \"${WRITER//\"/\"\"}\""
}

start_kubernetes() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >"$work/tokens"
  quietly openssl genrsa -out "$work/key" 2048
  etcd --data-dir "$work/etcd" --unsafe-no-fsync --listen-peer-urls "http://127.0.0.1:$peer_port" \
    --{listen,advertise}-client-urls="http://127.0.0.1:$etcd_port" >"$work/etcd.log" 2>&1 &
  kube-apiserver --etcd-servers "http://127.0.0.1:$etcd_port" --{bind,advertise}-address=127.0.0.1 \
    --secure-port "$api_port" --cert-dir "$work/certs" --token-auth-file "$work/tokens" --authorization-mode RBAC \
    --service-account-{key,signing-key}-file="$work/key" --service-account-issuer test \
    --service-cluster-ip-range 10.0.0.0/24 --endpoint-reconciler-type none >"$work/api.log" 2>&1 &
  await test -s "$work/certs/apiserver.crt"
  quietly kubectl config set-cluster test --server "https://127.0.0.1:$api_port" --certificate-authority "$work/certs/apiserver.crt"
  quietly kubectl config set-credentials test --token "$token"
  quietly kubectl config set-context test --cluster test --user test --namespace shop
  quietly kubectl config use-context test
  await kubectl get --raw /readyz
  quietly kubectl create namespace shop
  quietly kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted
  quietly kubectl create serviceaccount default
  if [[ -n ${CRDS:-} ]]; then
    quietly kubectl create -f "$CRDS"
  else
    stand_in kafka.strimzi.io KafkaConnect KafkaConnector
    stand_in monitoring.coreos.com ServiceMonitor PrometheusRule
    stand_in postgresql.cnpg.io Cluster
  fi
  await kubectl wait --for condition=Established crd --all
}

stand_in() {
  local group=$1 kind
  for kind in "${@:2}"; do
    quietly kubectl create -f - <<EOF
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${kind,,}s.$group}
spec:
  group: $group
  scope: Namespaced
  names: {kind: $kind, plural: ${kind,,}s}
  versions:
    - {name: v1, served: true, storage: true, subresources: {status: {}},
       schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
EOF
  done
}

# The API server may add defaults to the resource in a file, but must not drop or change a value.
unchanged() {
  kubectl create --dry-run=client -o json -f "$1" >"$work/sent"
  kubectl create --dry-run=server --validate=strict -o json -f "$1" >"$work/stored"
  equal "fields of $1 that the server changed" '[]' "$(jq -c --slurpfile stored "$work/stored" \
    '[{spec} | tostream | select(length == 2 and (.[1] | scalars | true)) | . as [$path, $value] | select($stored[0] | getpath($path) != $value)]' "$work/sent")"
}

# Submits a resource's pod for admission, and sets the array "pod" to the command that a kubelet would start.
load_pod() {
  field "$1" '(.spec.jobTemplate // .).spec.template | .apiVersion = "v1" | .kind = "Pod" | .metadata.name = "test"' >"$work/pod"
  unchanged "$work/pod"
  kubectl get secrets -o json >"$work/secrets"
  mapfile -t pod < <(jq -r --slurpfile secrets "$work/secrets" --arg work "$work" '
    def expand: gsub("\\$(?<x>\\$|\\([A-Z_]+\\))"; if .x == "$" then "$" else "expanded" end);
    def secret: . as $ref | $secrets[0].items[] | select(.metadata.name == $ref.name).data[$ref.key] | @base64d;
    .spec.containers[0] | "env",
      (.env[] | .name + "=" + if .value then .value | expand else .valueFrom.secretKeyRef | secret end),
      (.command[] | expand | sub("^/etc/outbox/monitor"; $work))' "$work/pod")
}

# Installs or upgrades a release, and does the work of the Job controller and the kubelet for its hook.
deploy() {
  local release=$1 helm before previous now status
  before=$(kubectl get kafkaconnectors -o json | jq -c '[.items[].spec]')
  previous=$(kubectl get job "$release-install" --ignore-not-found -o 'jsonpath={.metadata.uid}')
  helm upgrade --install "$release" "$CHART" -f "$work/values.json" "${@:2}" >"$work/helm.log" 2>&1 &
  helm=$!
  await has_new_job "$release-install" "$previous"
  equal 'connectors before the Job has run' "$before" "$(kubectl get kafkaconnectors -o json | jq -c '[.items[].spec]')"
  load_pod "job/$release-install"
  now=$(date -u +%FT%TZ)
  if "${pod[@]}" >"$work/install.log" 2>&1; then
    status='{succeeded: 1, completionTime: $now, conditions: [{type: ("SuccessCriteriaMet", "Complete"), status: "True"}]}'
  else
    status='{failed: 1, conditions: [{type: ("FailureTarget", "Failed"), status: "True"}]}'
  fi
  quietly kubectl patch job "$release-install" --subresource status --type merge \
    -p "$(jq -n --arg now "$now" "{status: ($status | .startTime = \$now)}")"
  wait "$helm"
}

has_new_job() { field "job/$1" .metadata.uid | grep -vx "$2"; }
deployed() { deploy "$@" || { cat "$work/install.log" "$work/helm.log" >&2; fail "cannot deploy $1"; }; }

rejected() {
  if helm template "${release:-orders}" "$CHART" -f "$work/values.json" "${@:2}" >"$work/out" 2>&1; then
    fail "accepted: ${*:2}"
  fi
  grep -qF -- "$1" "$work/out" || { cat "$work/out" >&2; fail "the error does not mention [$1]"; }
}

# Compares a release's connector with what outboxctl renders from the given options.
same_connector() {
  outboxctl config render --format json --name "$1" --db-host 127.0.0.1 --db-port "$pg_port" --db-name "$DATABASE" \
    --db-user "${1//-/_}_connector" --db-password-ref '${dir:/mnt/outbox/secrets:db-password}' \
    --set database.sslmode=prefer "${@:2}" | jq -S .config >"$work/expected"
  field "kafkaconnector/$1" '.spec | .config + {"connector.class": .class, "tasks.max": "\(.tasksMax)"}' | jq -S . |
    diff "$work/expected" - || fail "connector $1 differs from outboxctl's"
}

# A spill that has logged in refuses the slot, because no connector has read it.
reaches_slot() {
  if "$@" >"$work/spill.log" 2>&1; then fail 'spill did not refuse the slot'; fi
  quietly grep OutboxCdcSource "$work/spill.log"
}

# Runs a release's monitor on loopback and without Connect, until it reports the release's outbox.
run_monitor() {
  local monitor limit url=http://127.0.0.1:$monitor_port
  load_pod "deployment/$1-monitor"
  field "configmap/$1-monitor" '.data["monitor.yaml"]' | jq --arg url "$url" --arg work "$work" \
    '.listen = $url[7:] | .["history-directory"] = $work | .["connect-clusters"][0].urls = [$url]' >"$work/monitor.yaml"
  quietly "${pod[@]}" --check-config
  jq 'del(.["connect-clusters"])' "$work/monitor.yaml" >"$work/edited" && mv "$work/edited" "$work/monitor.yaml"
  limit=$(jq -r '.spec.containers[0].resources.limits.memory | rtrimstr("Mi")' "$work/pod")
  # What a JVM chooses in a container with that limit.
  local -x JAVA_OPTS="-XX:MaxRAM=${limit}m -XX:+UseSerialGC"
  "${pod[@]}" >"$work/monitor.log" 2>&1 &
  monitor=$!
  await curl -fsS "$url/health/ready"
  quietly curl -fsS "$url$(jq -r '.spec.containers[0].livenessProbe.httpGet.path' "$work/pod")"
  quietly curl -fsS "$url/metrics"
  grep "server=\"shop/$1\"" "$work/out" | grep -F "$2" >/dev/null || fail "the metrics of $1 lack $2"
  [[ $1 != orders ]] || within_limit "$monitor" "$limit" "$url"
  kill "$monitor"
  wait "$monitor" || true
}

# Adds the peak resident sizes of a busy monitor and of the command in NOTES.txt, which shares its container.
within_limit() {
  local own status
  quietly curl -fsS "$3/{metrics,}?[1-100]"
  # The pod's variables, without its four words of command. The monitor's address stands in for a failing Connect.
  status=$(python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=sys.stderr)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024)' \
    "${pod[@]:0:${#pod[@]}-4}" "OUTBOXCTL_CONNECT=$3" outboxctl status 2>"$work/status.log")
  grep -qF public.outbox "$work/status.log" || fail "outboxctl status lacks the outbox: $(<"$work/status.log")"
  own=$(awk '/^VmHWM/ {print int($2 / 1024)}' "/proc/$1/status")
  step "  The monitor used $own MiB and outboxctl status $status MiB, of $2 MiB"
  ((own + status < $2 * 9 / 10)) || fail "less than a tenth of the monitor's memory limit is free"
}

for tool in helm kubectl kube-apiserver etcd initdb pg_ctl pg_basebackup psql promtool java javac jar jq curl openssl python3; do
  command -v "$tool" >/dev/null || fail "$tool is not on the PATH"
done
work=$(mktemp -d)
trap stop EXIT
unset "${!PG@}" "${!OUTBOX@}" "${!HELM_@}" "${!ETCD@}"
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache HELM_{CACHE,CONFIG,DATA}_HOME=$work/helm PATH=$work/bin:$PATH
mkdir "$work/bin" "$work/lib"
for jar in "$BUILD"/{operations/target/outboxctl,replication-slot-monitor/target/replication-slot-monitor}.jar; do
  [[ -f $jar ]] || fail "$jar is missing. [Hint: run mvn package -DskipTests -pl operations,replication-slot-monitor -am]"
  cp "$jar" "$work/lib"
  cp "$root/scripts/packaging/tools/src/launcher.sh" "$work/bin/$(basename "$jar" .jar)"
done
chmod +x "$work"/bin/*
cp "$root/deploy/jvm/replication-slot-monitor.options" "$work/lib" # as in the image
export JAVA_OPTS=-XX:TieredStopAtLevel=1
read -r pg_port standby_port etcd_port peer_port api_port monitor_port < <(python3 -c '
import socket
print(*[s.getsockname()[1] for s in [socket.create_server(("127.0.0.1", 0)) for _ in range(6)]])')
jq -n --arg name "$DATABASE" --arg writer "$WRITER" --argjson port "$pg_port" '{
  image: {repository: "outbox-connect-tools"}, database: {host: "127.0.0.1", port: $port, name: $name},
  outbox: {schema: "public"}, install: {secret: "admin", writers: [$writer]}, cleanup: {secret: "cleanup"},
  monitor: {secret: "monitor", config: {thresholds: {"horizon-warning": 60000000}}}}' >"$work/values.json"
jq -n --arg schema "$SCHEMA" '{outbox: {relay: "polling", schema: $schema},
  connector: {preset: "no-overrides", topicPattern: "billing.${aggregate_type}", tasksMax: 2}}' >"$work/polling.json"
jq -n '{serviceMonitor: {enabled: true, labels: {release: "true"}}, prometheusRule: {enabled: true},
  connector: {preset: "exactly-once", topicPattern: "shop.${aggregate_type}",
    config: {"producer.override.max.request.size": 2000000, "errors.log.enable": false, "producer.override.batch.size": ""}}
  }' >"$work/optional.json"

step 'Lint, and invalid values'
for values in values polling optional; do
  quietly helm lint --strict "$CHART" -f "$work/values.json" -f "$work/$values.json"
done
for key in image.repository database.{host,name} {install,cleanup,monitor}.secret; do
  rejected "$key is required" --set "$key="
done
rejected above --set spill.above=10G
rejected 'keys of each removed preset' --set connector.preset=direct
rejected hots --set database.hots=db
rejected passwordReference --set connector.passwordReference=hunter2
rejected 'cannot set slot.name' --set 'connector.config.slot\.name=other'
rejected 'has a credential' --set 'connector.config.database\.sslpassword=hunter2'
rejected 'cannot contain --connect' --set 'install.extraArgs={--connect}'
rejected 'no slot' --set outbox.relay=polling,outbox.slot=orders
rejected 'cannot set socketTimeout' --set-string database.parameters.socketTimeout=1
rejected 'both a user and a secret' --set monitor.user=monitor
rejected 'cannot set sslpassword' --set database.parameters.sslpassword=hunter2
rejected 'pod.labels cannot set' --set 'pod.labels.app\.kubernetes\.io/name=other'
release=1st rejected 'release name'

step 'Start PostgreSQL, etcd and kube-apiserver'
start_postgres
start_kubernetes
for role in admin cleanup monitor; do
  quietly kubectl create secret generic "$role" --from-literal "username=$role" --from-literal "password=$role"
done
quietly kubectl create secret generic outbox-db --from-literal db-password=connector
for manifest in "$root"/deploy/{strimzi,cloudnative-pg}/*.yaml; do unchanged "$manifest"; done
# A worker's pod, from the fields that Strimzi copies into it.
kubectl create --dry-run=client -o json -f "$root/deploy/strimzi/kafka-connect.yaml" | jq --argjson context "$RESTRICTED" '.spec |
  {apiVersion: "v1", kind: "Pod", metadata: {name: "worker"}, spec: (.template.pod +
    {containers: [.template.connectContainer + {name: "connect", image, resources, securityContext: $context}]})}' >"$work/worker.json"
unchanged "$work/worker.json"
if kubectl run root --image none --dry-run=server >"$work/out" 2>&1 || ! grep -q PodSecurity "$work/out"; then
  fail 'the namespace does not enforce the restricted standard'
fi

step 'CDC: install before the KafkaConnect exists'
deployed shop-orders
same_connector shop-orders
equal tasks 2 "$(field kafkaconnector/shop-orders .spec.tasksMax)"
equal slots shop_orders "$(sql 'SELECT slot_name FROM pg_replication_slots')"
equal writer t "$(sql "SELECT pg_has_role('$WRITER', outbox_role('writer'), 'USAGE')")"
PGPASSWORD=connector quietly psql -X -h 127.0.0.1 -p "$pg_port" -U shop_orders_connector -d "$DATABASE" -c SELECT
equal 'open ports' '[8083,8083,9404,9999]' "$(field networkpolicy/shop-orders-connect-rest '[.spec.ingress[].ports[].port]')"

step 'Polling: a second release, where Strimzi has no NetworkPolicy'
quietly kubectl create -f "$root/deploy/strimzi/kafka-connect.yaml"
quietly kubectl patch kafkaconnect outbox-connect --subresource status --type merge -p '{"status": {"url": "set"}}'
deployed billing -f "$work/polling.json"
same_connector billing --relay polling --outbox '"Odd ""one""".outbox' --preset no-overrides \
  --topic-pattern 'billing.${aggregate_type}' --set tasks.max=2
equal policies networkpolicy.networking.k8s.io/shop-orders-connect-rest "$(kubectl get networkpolicies -o name)"

step "Upgrade both, with Strimzi's NetworkPolicy and the optional resources"
quietly kubectl create -f - <<<'{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "outbox-connect-connect"}}'
sql "SELECT outbox_write('order', '1', 'OrderPlaced', '{}')" >/dev/null
slot=$(sql 'SELECT slot_name, confirmed_flush_lsn FROM pg_replication_slots')
deployed shop-orders -f "$work/optional.json"
deployed billing -f "$work/polling.json" --set serviceMonitor.enabled=true
same_connector shop-orders --preset exactly-once --topic-pattern 'shop.${aggregate_type}' \
  --set producer.override.max.request.size=2000000 --set errors.log.enable=false --set producer.override.batch.size=
equal 'tasks under exactly-once' 1 "$(field kafkaconnector/shop-orders .spec.tasksMax)"
equal 'open ports' '[8083]' "$(field networkpolicy/billing-connect-rest '[.spec.ingress[].ports[].port]')"
kubectl get kafkaconnectors -o yaml >"$work/connectors.yaml"
quietly outboxctl config check "$work/connectors.yaml"
field prometheusrule/shop-orders-rules .spec >"$work/outbox-alerts.rules.yml"
quietly promtool check rules "$work/outbox-alerts.rules.yml"
equal rules "$(cat "$root"/deploy/prometheus/*.rules.yml | grep -cE '^ +- (alert|record):')" \
  "$(jq '[.groups[].rules[]] | length' "$work/outbox-alerts.rules.yml")"
field prometheusrule/billing-monitor .spec >"$work/billing.rules.yml"
cat >"$work/billing.test.yml" <<'EOF'
rule_files: [billing.rules.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'outbox_monitor_build_info{namespace="shop",service="shop-orders-monitor"}', values: 1+0x200}
      - {series: 'outbox_monitor_build_info{namespace="shop",service="billing-monitor"}', values: _x180 1+0x20}
    promql_expr_test:
      - eval_time: 179m
        expr: count by (service) (ALERTS{alertstate="firing",severity="critical"})
        exp_samples: [{labels: '{service="billing-monitor"}', value: 1}]
      - {eval_time: 181m, expr: ALERTS, exp_samples: []}
EOF
quietly promtool test rules "$work/billing.test.yml"
helm template tls "$CHART" -f "$work/values.json" --set 'database.caSecret=ca,image.pullSecrets={pull}' \
  --set spill.secret=spill,cleanup.filesSecret=kafka,monitor.filesSecret=hooks,networkPolicy.operatorNamespace=strimzi >"$work/tls.yaml" 2>/dev/null
quietly kubectl create --dry-run=server -f "$work/tls.yaml"

step 'An upgrade that renames the slot stops before the connector changes'
if deploy shop-orders --set outbox.slot=other; then fail 'the slot was renamed'; fi
quietly grep 'install does not change these' "$work/install.log"
equal slot.name shop_orders "$(field kafkaconnector/shop-orders '.spec.config["slot.name"]')"

step 'Cleanup and monitor'
sql "CREATE ROLE cleanup LOGIN PASSWORD 'cleanup'; CREATE ROLE monitor LOGIN PASSWORD 'monitor' IN ROLE pg_monitor"
for schema in public '"Odd ""one"""'; do
  sql "GRANT $(sql "SELECT $schema.outbox_role('housekeeper')") TO cleanup; GRANT $(sql "SELECT $schema.outbox_role('monitor')") TO monitor"
done
table='"Odd ""one""".outbox'
sql "SELECT ${table}_append('order', n::text, 'OrderPlaced', '{}') FROM generate_series(1, 2) AS n;
  UPDATE $table SET published_at = now() - interval '8 days' WHERE aggregate_id = '1'" >/dev/null
for name in shop-orders billing; do
  load_pod "cronjob/$name-cleanup"
  quietly "${pod[@]}"
done
equal 'rows after cleanup' 2 "$(sql "SELECT aggregate_id FROM $table")"
run_monitor shop-orders 'slot="shop_orders"'
run_monitor billing 'schema="Odd \"one\""'

step "Spill logs in as the connector, and refuses a slot that no connector has read"
equal 'spill jobs' cronjob.batch/shop-orders-spill "$(kubectl get cronjobs -o name | grep spill)"
load_pod cronjob/shop-orders-spill
quietly "${pod[@]}" # below its threshold, it only warns
reaches_slot "${pod[@]/--above=auto/--above=1kB}"

step 'Uninstall keeps the connector and the slot, and a new installation takes them over'
quietly helm uninstall shop-orders
grep -qF '[KafkaConnector] shop-orders' "$work/out" || fail 'helm uninstall does not report the connector'
deployed shop-orders
equal slot "$slot" "$(sql 'SELECT slot_name, confirmed_flush_lsn FROM pg_replication_slots')"

step 'A cloud identity: no pod has a password, and a plugin supplies the token'
cat >"$work/Token.java" <<'EOF'
import org.postgresql.plugin.*;

public class Token implements AuthenticationPlugin {
  public char[] getPassword(AuthenticationRequestType type) {
    return System.getenv("TOKEN").toCharArray();
  }
}
EOF
quietly javac -proc:none -cp "$work/lib/outboxctl.jar" "$work/Token.java"
quietly jar cf "$work/lib/token.jar" -C "$work" Token.class
sql "CREATE ROLE \"id@cloud\" LOGIN SUPERUSER PASSWORD 'token'; CREATE ROLE cloud_connector LOGIN PASSWORD 'token'"
jq -n --argjson context "$RESTRICTED" '{secret: "", user: "id@cloud"} as $login | {
  install: $login, cleanup: $login, monitor: $login, connector: {passwordless: true}, outbox: {schema: "cloud"},
  database: {authenticationPlugin: "Token", parameters: {audience: "a&b c"}},
  serviceAccount: {create: true, annotations: {role: "outbox"}},
  pod: {labels: {identity: "true"}, extraEnv: [{name: "TOKEN", value: "token"}],
    extraVolumes: [{name: "identity", projected: {sources: [{serviceAccountToken: {path: "token"}}]}}],
    extraVolumeMounts: [{name: "identity", mountPath: "/identity"}],
    sidecars: [{name: "proxy", image: "proxy", securityContext: $context}]}}' >"$work/cloud.json"
deployed cloud -f "$work/cloud.json"
equal "the Job's account" cloud-install "$(field job/cloud-install .spec.template.spec.serviceAccountName)"
account=$(field serviceaccount/cloud .metadata.uid)
deployed cloud -f "$work/cloud.json" --set install.user=,install.secret=admin,install.serviceAccountName=default
equal 'account after an upgrade' "$account outbox" "$(field serviceaccount/cloud '.metadata | "\(.uid) \(.annotations.role)"')"
equal login '["Token","a&b c",null]' \
  "$(field kafkaconnector/cloud '.spec.config | [.["driver.authenticationPluginClassName", "driver.audience", "database.password"]]')"
for resource in deployment/cloud-monitor cronjob/cloud-{cleanup,spill}; do
  load_pod "$resource"
  [[ ${pod[*]} != *PASSWORD* ]] || fail "$resource has a password"
  equal "$resource" '["true","cloud","Always","identity","/identity"]' "$(jq -c '[.metadata.labels.identity, (.spec |
    .serviceAccountName, .initContainers[0].restartPolicy, .volumes[-1].name, .containers[0].volumeMounts[-1].mountPath)]' "$work/stored")"
done
reaches_slot "${pod[@]/--above=auto/--above=1kB}"
load_pod cronjob/cloud-cleanup
quietly "${pod[@]}"
if "${pod[@]/TOKEN=token/TOKEN=expired}" >"$work/out" 2>&1; then fail 'a wrong token was accepted'; fi
run_monitor cloud 'slot="cloud"'
deployed cloud -f "$work/cloud.json" --set monitor.user=,monitor.secret=admin,database.parameters.sslcert=/tls/client.crt
equal certificate /tls/client.crt "$(field kafkaconnector/cloud '.spec.config["database.sslcert"]')"
run_monitor cloud 'slot="cloud"'

step "CloudNativePG: the manifest's roles and parameters, on a primary and a standby"
quietly kubectl create -f "$root/deploy/cloudnative-pg"
cluster() { field clusters.postgresql.cnpg.io/shop-db ".spec | $1"; }
cluster '.postgresql.parameters | to_entries[] | "\(.key) = \(.value)"' >>"$work/pg/data/postgresql.conf"
quietly as_postgres pg_ctl -D data reload
sql "$(cluster '.bootstrap.initdb.postInitSQL | join(";")')"
sql "$(cluster '.managed.roles[] | "CREATE ROLE \(.name) LOGIN PASSWORD $$secret$$ IN ROLE \(.inRoles | join(","));"')"
sql "$(cluster '.bootstrap.initdb | "CREATE DATABASE \(.database) OWNER \(.owner)"')"
while read -r secret role; do
  quietly kubectl create secret generic "$secret" --from-literal "username=$role" --from-literal password=secret
done < <(cluster '.managed.roles[] | "\(.passwordSecret.name) \(.name)"')
# Older slots, which nothing reads here, would delay the standby's first copy.
quietly sql 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots'
quietly as_postgres pg_basebackup -d "postgres://admin:admin@127.0.0.1:$pg_port/postgres" -D standby -RNC -S standby -c fast
quietly as_postgres pg_ctl -D standby -l standby.log start -o "-h 127.0.0.1 -p $standby_port -k '' -c fsync=off"
deployed orders --set 'outbox.schema=,database.name=shop,install.writers={orders},cleanup.secret=db-cleanup,monitor.secret=db-monitor'
while read -r role groups; do
  equal "memberships of $role that the operator would revoke" '' \
    "$(sql "SELECT roleid::regrole FROM pg_auth_members WHERE member = '$role'::regrole AND roleid <> ALL ('{$groups}'::regrole[])")"
done < <(cluster '.managed.roles[] | "\(.name) \(.inRoles | join(","))"')
load_pod cronjob/orders-cleanup
quietly "${pod[@]}"
load_pod cronjob/orders-spill
reaches_slot "${pod[@]/--above=auto/--above=1kB}"
run_monitor orders 'table="outbox"'
# Advances the slot as a connector would.
is_synchronized() {
  sql "SELECT pg_log_standby_snapshot(), pg_replication_slot_advance('orders', pg_current_wal_lsn())" shop
  pg_port=$standby_port sql 'SELECT slot_name FROM pg_replication_slots WHERE synced AND NOT temporary' | grep -x orders
}
await is_synchronized
quietly sql "SET ROLE orders; SELECT outbox_connect.outbox_write('order', 'before-promotion', 'OrderPlaced', '{}')" shop
quietly as_postgres pg_ctl -D data stop
quietly as_postgres pg_ctl -D standby promote
equal 'events in the slot after a promotion' 1 "$(pg_port=$standby_port sql "SELECT count(*)
  FROM pg_logical_slot_peek_binary_changes('orders', NULL, NULL, 'proto_version', '1', 'publication_names', 'orders')
  WHERE position('before-promotion' IN data) > 0" shop)"
step 'The chart passed.'
