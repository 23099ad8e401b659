# The objects that the chart's values refer to.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: store}
value: 1000
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: backups}
---
# Stands in for the Prometheus Operator's definition, and accepts any field.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: podmonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: PodMonitor, plural: podmonitors}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
