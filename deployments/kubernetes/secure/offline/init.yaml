# Generated from deployments/helm/witan by `make manifests ARGS=-update`. For its use, see docs/containers.md.
# Founds the cluster on a new volume of witan-0, with the key and root's password of the Secret.
# The other pods then join. See docs/containers.md.
apiVersion: v1
kind: Pod
metadata:
  name: witan-init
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
      args:
        - init
        - --from=/etc/witan
        - --await-empty-peers
        - --name=witan-0
        - --data-dir=/var/lib/witan/data
        - --address=witan-0.$(DOMAIN)
        - --listen-client-urls=https://0.0.0.0:2379
        - --advertise-client-urls=https://witan-0.$(DOMAIN):2379
      env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - name: DOMAIN
          value: witan-peers.$(POD_NAMESPACE).svc
      volumeMounts:
        - {name: data, mountPath: /var/lib/witan}
        - {name: key, mountPath: /etc/witan, readOnly: true}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-witan-0}
    - name: key
      secret: {secretName: "witan", defaultMode: 0440}
---
# As in the volumeClaimTemplates of the StatefulSet, which takes it over.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-witan-0
  labels:
    app.kubernetes.io/name: witan
  annotations:
    # If the task is installed as a release, Helm must not delete the data with it.
    helm.sh/resource-policy: keep
    # Argo CD ignores that when it prunes. The last line keeps the application in sync once the task is gone.
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
