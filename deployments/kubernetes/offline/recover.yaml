# Generated from deployments/helm/witan by `make manifests ARGS=-update`. For its use, see docs/containers.md.
# Makes the member on one volume, named in the last line, the only member of its cluster. This
# cannot be undone; without --apply it is a dry run. See docs/containers.md.
apiVersion: v1
kind: Pod
metadata:
  name: witan-recover
spec:
  restartPolicy: Never
  # Service links would add variables such as WITAN_PORT, which look like settings.
  enableServiceLinks: false
  automountServiceAccountToken: false
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: witan
      image: witan:latest
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/witan]
      resources: # witan sizes its caches by the memory limit
        limits:
          memory: 1Gi
        requests:
          cpu: 250m
          memory: 1Gi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      args: [recover, --apply, /var/lib/witan/data]
      env:
        - {name: TMPDIR, value: /var/lib/witan}
      volumeMounts:
        - {name: data, mountPath: /var/lib/witan}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-witan-0}
