#!/bin/sh
# Reaches, partitions and crashes the pods of an etcd, for statefulset.yaml.
# Usage: statefulset.sh forward POD PORT | logs POD | do|undo|check POD partition|kill
#
# Each fault has a privileged helper pod on the member's node, which its undo deletes.
#
#   partition   drops the packets of the peer port, in the pod's network namespace
#   kill        stops the container's processes, as if their machine had failed. The undo sends them SIGKILL, and the
#               kubelet restarts them. If it delays that, the undo deletes the pod, so etcd's data must be on a claim.
#
# No fault touches a process that has the node's network. It may be the runtime's, or Kubernetes' own etcd.
set -eu

context=staging.example
namespace=etcd
container=etcd
client_port=2379
peer_port=2380
helper_namespace=etcd                     # it must allow privileged pods
helper_image=registry.example.com/tools:1 # any with sh, grep, nsenter and nft, such as Alpine with the package nftables

# Exit code 1 means that a fault is not active, so no failure may end the script with it. The output of kubectl is
# always assigned to a variable first, because the shell ignores a failure inside a condition.
trap 'if [ $? != 0 ]; then exit 2; fi' EXIT
fail() {
	echo "$*" >&2
	exit 2
}
[ $# -ge 2 ] || fail "usage: $0 forward POD PORT | logs POD | do|undo|check POD partition|kill"
verb=$1
pod=$2
fault=${3-}
helper=sunder-$fault-$namespace-$pod

members() { kubectl --context="${context:?}" --namespace="${namespace:?}" "$@"; }
helpers() { kubectl --context="${context:?}" --namespace="${helper_namespace:?}" "$@"; }
field() { members get pod "$pod" --output="jsonpath={$1}"; }
container_status=".status.containerStatuses[?(@.name=='$container')]"
no_process="the container has no process outside the network of the node"

start_helper() {
	node=$(field .spec.nodeName)
	helpers delete pods --field-selector="metadata.name=$helper,spec.nodeName!=${node:?}" # if the member has moved
	helpers apply --filename=- <<EOF
apiVersion: v1
kind: Pod
metadata: {name: $helper}
spec:
  nodeName: $node
  hostPID: true
  hostNetwork: true
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  containers:
    - {name: helper, image: "$helper_image", command: [sleep, infinity], securityContext: {privileged: true}}
EOF
	helpers wait --for=condition=Ready --timeout=20s "pod/$helper"
}

# on_node COMMANDS runs shell commands in the helper. For them, $@ are the IDs of the container's processes.
# The container's ID is also in the cgroup of CRI-O's monitor, conmon, and a probe joins the cgroup before it leaves the
# node's network. Both are left out. The helper has that network too, because it may not be allowed to inspect process 1.
on_node() {
	id=$(field "$container_status.containerID")
	id=${id#*://}
	[ ${#id} = 64 ] || fail "$pod has no container $container" # a short ID would match other processes
	helpers exec "$helper" -- sh -ec "
		found=\$(grep -EHs '[/:-]$id(\.scope)?(/|\$)' /proc/[0-9]*/cgroup | grep -v conmon- | cut -d / -f 3 | uniq)
		for pid in \$found; do
			if [ /proc/\$pid/ns/net -ef /proc/1/ns/net ]; then continue; fi
			if [ /proc/\$pid/ns/net -ef /proc/self/ns/net ]; then continue; fi
			set -- \$* \$pid
		done
		$1"
}

do_partition() {
	start_helper
	rules="tcp sport $peer_port counter drop; tcp dport $peer_port counter drop"
	on_node "nsenter -t \${1:?$no_process} -n nft 'table inet sunder {
		chain input { type filter hook input priority 0; $rules; }
		chain output { type filter hook output priority 0; $rules; }
	}'"
}

check_partition() {
	on_node 'rules=$(nsenter -t ${1:?} -n nft list ruleset)
		if echo "$rules" | sed -n "/^table inet sunder/,/^}/p" | grep -q "packets [1-9]"; then echo active; fi'
}

undo_partition() {
	shares_network=$(field .spec.hostNetwork)
	[ "$shares_network" != true ] || return 0 # the partition was refused
	on_node 'nsenter -t ${1:?} -n nft "add table inet sunder; delete table inet sunder"'
}

do_kill() {
	claims=$(field '.spec.volumes[*].persistentVolumeClaim')
	[ -n "$claims" ] || fail "$pod has no claim, so it might lose its data"
	start_helper
	on_node "kill -STOP \${*:?$no_process}"
}

check_kill() { on_node 'if grep -qs "^State:.T" "/proc/${1-none}/status"; then echo active; fi'; }

undo_kill() {
	state=$(check_kill)
	[ -n "$state" ] || return 0
	killed=$(field "$container_status.containerID")
	on_node 'kill -KILL "$@"'

	# After a container's second crash, the kubelet waits twice as long each time, up to five minutes.
	while :; do
		state=$(field "$container_status['containerID','state']")
		case $state in
		*CrashLoopBackOff*)
			members delete pod "$pod" --wait=false
			return
			;;
		*"$killed"*) sleep 0.5 ;;
		*) return ;;
		esac
	done
}

case $verb-$fault in
forward-[0-9]*)
	# kubectl ends whenever the member refuses a connection.
	trap 'kill $!; exit' TERM INT
	while :; do
		kubectl --context="${context:?}" --namespace="${namespace:?}" port-forward "$pod" "$3:$client_port" >/dev/null &
		wait $! || sleep 0.5
	done
	;;
logs-) members logs --follow --tail=0 --container="$container" "$pod" ;;
do-partition | do-kill)
	shares_network=$(field .spec.hostNetwork)
	[ "$shares_network" != true ] || fail "$pod has its node's network, so a fault could hit Kubernetes itself"
	"do_$fault"
	;;
undo-partition | undo-kill)
	start_helper # again, in case it was deleted
	"undo_$fault"
	helpers delete pod "$helper"
	;;
check-partition | check-kill)
	state=$(helpers get pod "$helper" --ignore-not-found --output=name)
	if [ -n "$state" ]; then state=$("check_$fault"); fi
	trap - EXIT
	[ "$state" = active ]
	;;
*) fail "unknown command: $*" ;;
esac
