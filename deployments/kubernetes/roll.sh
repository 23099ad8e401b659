#!/usr/bin/env bash
# Replaces the pods of the StatefulSet that differ from its template, one at a time. A ready pod
# is evicted only while all pods are available, so the quorum stays. Interrupt it or run it again
# at any time.
# usage: [STATEFULSET=witan] roll.sh [OPTIONS OF KUBECTL, such as --namespace NAME]
set -eo pipefail

statefulset=${STATEFULSET:-witan}
options=("$@")
kubectl() { command kubectl "${options[@]}" "$@"; }

# report prints a message unless it was the last one.
report() {
  [ "$1" = "$reported" ] || echo "$1"
  reported=$1
}

# evict deletes a pod if the disruption budget allows it.
evict() {
  local refusal
  if refusal=$(echo '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"'"$1"'"}}' |
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - 2>&1); then
    report "evicted $1"
  else
    report "cannot evict $1: $refusal"
  fi
}

pod_fields='{.metadata.name},{.metadata.labels.controller-revision-hash},{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}'
set_fields='{.metadata.namespace},{.metadata.generation},{.status.observedGeneration},{.status.updateRevision},{.spec.replicas},{.status.availableReplicas}'

for (( ; ; )); do
  pods=$(kubectl get pods --selector "app.kubernetes.io/name=$statefulset" -o "jsonpath={range .items[*]}$pod_fields{\"\\n\"}{end}")
  fields=$(kubectl get statefulset "$statefulset" -o "jsonpath=$set_fields")
  IFS=, read -r namespace generation observed wanted replicas available <<<"$fields"

  outdated='' outdated_down='' down='' up=0
  while IFS=, read -r name revision ready deleted; do
    [[ $name =~ ^"$statefulset"-[0-9]+$ ]] || continue
    if [ "$ready" = True ] && [ -z "$deleted" ]; then
      up=$((up + 1))
      [ "$revision" = "$wanted" ] || outdated=$name
    else
      down+=" $name"
      [ "$revision" = "$wanted" ] || [ -n "$deleted" ] || outdated_down=$name
    fi
  done <<<"$pods"

  if [ "$observed" != "$generation" ]; then
    report "waiting for the controller to see the new template"
  elif [ -n "$outdated_down" ]; then
    evict "$outdated_down" # it is down anyway, and the new template may be the cure
  elif [ -n "$down" ]; then
    report "waiting for$down to be ready"
  elif [ "$up" != "$replicas" ] || [ "${available:-0}" != "$replicas" ]; then
    report "waiting for $replicas pods to be available"
  elif [ -n "$outdated" ]; then
    evict "$outdated"
  else
    report "all $replicas pods are up to date"
    exit
  fi
  sleep 1
done
