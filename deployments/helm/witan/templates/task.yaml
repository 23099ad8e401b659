{{- if .Values.task }}
{{- $name := include "witan.name" . -}}
{{- $task := .Values.task }}
{{- $key := and (ne $task "recover") .Values.clusterKey.existingSecret }}
{{- include "witan.validate" . }}
{{- if eq $task "init" -}}
# Founds the cluster on a new volume of {{ $name }}-0, with the key and root's password of the Secret.
# The other pods then join. See docs/containers.md.
{{- else if eq $task "restore" -}}
# Restores the backup on standard input into a new volume of {{ $name }}-0, as a cluster of one that
# the other pods then join. See docs/containers.md.
{{- else -}}
# Makes the member on one volume, named in the last line, the only member of its cluster. This
# cannot be undone; without --apply it is a dry run. See docs/containers.md.
{{- end }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-{{ $task }}
  {{- include "witan.namespace" . }}
  {{- with .Values.taskPodLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.taskPodAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: Never
  {{- include "witan.pod" . | nindent 2 }}
  {{- with .Values.affinity }}
  affinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: witan
      {{- include "witan.container" . | nindent 6 }}
      {{- if eq $task "recover" }}
      args: [recover, --apply, /var/lib/witan/data]
      env:
        - {name: TMPDIR, value: /var/lib/witan}
      {{- else }}
      args:
        - {{ $task }}
        - --from={{ if eq $task "init" }}/etc/witan{{ else }}-{{ end }}
        {{- if eq $task "init" }}
        - --await-empty-peers
        {{- end }}
        - --name={{ $name }}-0
        - --data-dir=/var/lib/witan/data
        {{- if $key }}
        {{- if eq $task "restore" }}
        - --cluster-key=/etc/witan/cluster.key
        {{- end }}
        - --address={{ $name }}-0.$(DOMAIN)
        - --listen-client-urls=https://0.0.0.0:2379
        - --advertise-client-urls=https://{{ $name }}-0.$(DOMAIN):2379
        {{- else }}
        - --initial-advertise-peer-urls=http://{{ $name }}-0.$(DOMAIN):2380
        - --initial-cluster={{ $name }}-0=http://{{ $name }}-0.$(DOMAIN):2380
        {{- end }}
      env:
        {{- include "witan.domain" . | nindent 8 }}
      {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if eq $task "restore" }}
      stdin: true
      stdinOnce: true
      {{- end }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/witan}
        {{- if $key }}
        - {name: key, mountPath: /etc/witan, readOnly: true}
        {{- end }}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-{{ $name }}-0}
    {{- with $key }}
    - name: key
      secret: {secretName: {{ quote . }}, defaultMode: 0440}
    {{- end }}
{{- if ne $task "recover" }}
---
# As in the volumeClaimTemplates of the StatefulSet, which takes it over.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  {{- include "witan.namespace" . }}
  labels:
    app.kubernetes.io/name: {{ $name }}
  annotations:
    # If the task is installed as a release, Helm must not delete the data with it.
    helm.sh/resource-policy: keep
    # Argo CD ignores that when it prunes. The last line keeps the application in sync once the task is gone.
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  {{- include "witan.claim" . | nindent 2 }}
{{- end }}
{{- end }}
