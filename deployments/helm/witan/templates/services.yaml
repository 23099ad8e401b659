{{- if not .Values.task }}
{{- $name := include "witan.name" . -}}
# Gives each pod the name POD.{{ $name }}-peers.NAMESPACE.svc.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  {{- include "witan.namespace" . }}
  labels:
    app.kubernetes.io/name: {{ $name }}
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: {{ $name }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
---
# For clients: {{ $name }}:2379 leads to a member that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "witan.namespace" . }}
  labels:
    app.kubernetes.io/name: {{ $name }}
spec:
  selector:
    app.kubernetes.io/name: {{ $name }}
  ports:
    - {name: client, port: 2379, targetPort: client}
{{- end }}
