{{- if and .Values.networkPolicy.enabled (not .Values.task) }}
{{- $name := include "witan.name" . -}}
# Without TLS, whoever reaches the peer port can join the cluster. Only members may.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  {{- include "witan.namespace" . }}
  labels:
    app.kubernetes.io/name: {{ $name }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ $name }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 2381}]
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: {{ $name }}
{{- end }}
