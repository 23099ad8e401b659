# Generated from deployments/helm/witan by `make manifests ARGS=-update`. For its use, see docs/containers.md.
# Gives each pod the name POD.witan-peers.NAMESPACE.svc.
apiVersion: v1
kind: Service
metadata:
  name: witan-peers
  labels:
    app.kubernetes.io/name: witan
spec:
  clusterIP: None
  # Members must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: witan
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
---
# For clients: witan:2379 leads to a member that is ready.
apiVersion: v1
kind: Service
metadata:
  name: witan
  labels:
    app.kubernetes.io/name: witan
spec:
  selector:
    app.kubernetes.io/name: witan
  ports:
    - {name: client, port: 2379, targetPort: client}
