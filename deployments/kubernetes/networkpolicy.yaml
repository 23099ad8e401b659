# Generated from deployments/helm/witan by `make manifests ARGS=-update`. For its use, see docs/containers.md.
# Without TLS, whoever reaches the peer port can join the cluster. Only members may.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: witan
  labels:
    app.kubernetes.io/name: witan
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: witan
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2379}, {port: 2381}]
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: witan
