# Makes the member on one volume, named in the last line, the only member of its cluster. This
# cannot be undone; without --apply it is a dry run. See docs/containers.md.
apiVersion: v1
kind: Pod
metadata:
  name: witan-recover
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  restartPolicy: Never
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: witan
      image: witan:latest
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/witan]
      args: [recover, --apply, /var/lib/witan/data]
      env:
        - {name: TMPDIR, value: /var/lib/witan}
      resources:
        requests: {cpu: 250m, memory: 1Gi}
        limits: {memory: 1Gi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/witan}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-witan-0}
