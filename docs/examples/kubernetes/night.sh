#!/bin/sh
# Runs one shard of a night, in a pod of cronjob.yaml. The last shard then waits for the others and merges every attempt,
# also those of evicted pods. Its exit code is that of 'sunder merge', and the other shards exit with 0.
#
# Usage: night.sh suite|search ARGUMENT...
#
#   $RESULTS/memory         the page to read in the morning
#   $RESULTS/nights/NAME    the attempts and the merge of each night of the last week
set -eu
results=${RESULTS:-/results}
findings=$(dirname "$0")/findings.yaml
id=${JOB_UID%%-*} # random, and the same in all shards
tonight=$results/nights/$JOB_NAME-$id
shard=$JOB_COMPLETION_INDEX
if [ "$shard" -ge "$SHARDS" ]; then
	echo "SHARDS must be the Job's completions; apply the manifests with 'kubectl apply -k'" >&2
	exit 254
fi

# An eviction must reach sunder, and must not look like a result.
trap 'kill ${!:-} 2>/dev/null || true; wait; exit 130' TERM

# run ARGUMENT... runs sunder with the memory, and sets status to its exit code.
run() {
	status=0
	sunder "$@" --memory "$results/memory" --pass-despite "$findings" &
	wait $! || status=$?
}

# merge NIGHT adds a night to the memory. If that is refused or cut short, the night stays unmerged.
merge() {
	run merge "$1/$POD_NAME" "$1/attempts"
	if [ "$status" = 1 ]; then echo "$1" >>"$tonight/violations"; fi
	case $status in
	0 | 1 | 2 | 255) echo "$status" >"$1/merged" ;;
	*)
		echo "$1 is not merged; later nights try again, and fail until that works or you delete it" >&2
		exit "$status"
		;;
	esac
}

mkdir -p "$tonight/attempts" "$tonight/began" # the latter only keeps the time, also for a retried pod
if [ ! -e "$tonight/ended-$shard" ]; then
	run "$@" --shard "$shard+1/$SHARDS" --seed "$((0x$id))00" --out "$tonight/attempts/$POD_NAME"
	touch "$tonight/ended-$shard"
fi
if [ "$shard" -lt $((SHARDS - 1)) ]; then exit 0; fi

# The wait ends before the Job does, so the merge still runs. It reports a shard that is missing or unfinished.
for other in $(seq 0 "$shard"); do
	until [ -e "$tonight/ended-$other" ] || [ -n "$(find "$tonight/began" -mmin +660)" ]; do sleep 1; done
done

# A Job that was deleted, or that ran out of time, has left its night unmerged. A violation there fails this night.
for night in $(find "$results/nights" -mindepth 1 -maxdepth 1 -mmin +720); do
	if [ ! -s "$night/merged" ]; then # a full volume leaves that file empty
		merge "$night"
	elif [ -n "$(find "$night/merged" -mtime +6)" ]; then
		rm -rf "$night"
	fi
done

merge "$tonight"
if [ -e "$tonight/violations" ]; then exit 1; fi
exit "$status"
