# Founds the cluster on a new volume of witan-0, with the key and root's password of the Secret.
# The other pods then join. See docs/containers.md.
apiVersion: v1
kind: Pod
metadata:
  name: witan-init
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
      args:
        - init
        - --from=/etc/witan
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
      resources:
        requests: {cpu: 250m, memory: 1Gi}
        limits: {memory: 1Gi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/witan}
        - {name: key, mountPath: /etc/witan, readOnly: true}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-witan-0}
    - name: key
      secret: {secretName: witan, defaultMode: 0440}
---
# As in the volumeClaimTemplates of the StatefulSet, which takes it over.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-witan-0
  labels:
    app.kubernetes.io/name: witan
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
