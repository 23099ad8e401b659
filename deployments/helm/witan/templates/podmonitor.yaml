{{- if and .Values.podMonitor.enabled (not .Values.task) }}
{{- $name := include "witan.name" . -}}
# The job is called NAMESPACE/{{ $name }}. The alerts expect one job for each cluster, with "witan" in its name.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  {{- include "witan.namespace" . }}
  labels:
    {{- merge (dict "app.kubernetes.io/name" $name) (.Values.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.podMonitor.interval }}
      relabelings:
        # A member keeps its name when its pod is replaced, but not its address.
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
