# A cluster of inkmesh nodes, in any namespace. `sh configure` prints its ConfigMap and Secret.
# docs/operating/kubernetes.md explains the steps.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: inkmesh
spec:
  # `configure` lists this many nodes in the cluster file. To change it later, follow the manual, because the order matters.
  replicas: 3
  serviceName: inkmesh-nodes
  # A new node accepts tokens only after it has met its peers, so the first pod would never be ready alone. Updates still
  # restart one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: inkmesh}
  template:
    metadata:
      labels: {app.kubernetes.io/name: inkmesh}
    spec:
      # Each pod counts as one machine for `ack`, so two pods on one server could lose acknowledged strokes together.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: inkmesh}
      # The node sends its clients to other nodes, and stores their last strokes.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        # Gives the keys and the volume to the node's group.
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: inkmesh
          image: registry.example.org/inkmesh:2.0.0
          # The pod's name is the node's id, which also selects its key and its folder.
          args: [node, --config, /etc/inkmesh/cluster.yaml, --node, $(POD_NAME), --threads, "2"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: client, containerPort: 8081}
            - {name: gossip, containerPort: 9081}
            - {name: mesh, containerPort: 10081}
            - {name: admin, containerPort: 9090}
          # The node listens only once its store is open. A repair or rewrite takes minutes for a large store, so this allows a day.
          startupProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 86400
          # Fails for a frozen process or main loop. A hanging disk fails only the readiness probe, because a restart would not help.
          livenessProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Paces updates and evictions. A node that reaches nobody is ready after a second, so several successes in a row give a
          # new pod's network the time to come up.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 1
            timeoutSeconds: 5
            successThreshold: 5
            failureThreshold: 3
          # `limits.memory` of the cluster file defaults to half of this limit.
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/inkmesh, readOnly: true}
            - {name: data, mountPath: /var/lib/inkmesh}
      volumes:
        - name: config
          projected:
            # A node refuses secrets that all users can read, as with the default of 0644.
            defaultMode: 0440
            sources:
              - configMap: {name: inkmesh}
              - secret: {name: inkmesh}
  # The storage class must give block devices or local disks, because a node refuses network file systems.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
# Gives each pod the name at which its peers find it.
apiVersion: v1
kind: Service
metadata:
  name: inkmesh-nodes
spec:
  clusterIP: None
  # A node becomes ready after its peers have connected to it, so its name must exist before.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: inkmesh}
  ports:
    - {name: gossip, port: 9081, targetPort: gossip}
    - {name: mesh, port: 10081, targetPort: mesh}
---
# For clients, behind your Ingress or Gateway, which terminates TLS.
apiVersion: v1
kind: Service
metadata:
  name: inkmesh
spec:
  selector: {app.kubernetes.io/name: inkmesh}
  ports:
    - {name: http, port: 8081, targetPort: client}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: inkmesh
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: inkmesh}
---
# The admin port needs no token. It shows the status and metrics, and with `auth: none` in the cluster file all content.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inkmesh
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: inkmesh}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: client
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: inkmesh}
      ports:
        - port: gossip
        - port: mesh
    # For Prometheus, which finds /metrics at the port `admin` of each pod:
    # - from:
    #     - namespaceSelector:
    #         matchLabels: {kubernetes.io/metadata.name: monitoring}
    #   ports:
    #     - port: admin
