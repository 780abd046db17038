# A cluster of three members. Load the image into your registry or nodes, and make the secret that the members share:
#
#   kubectl create secret generic blockdb --from-literal=cluster-secret="$(openssl rand -hex 32)"
#   kubectl apply -f deploy/kubernetes/blockdb.yaml
#
# This writes a backup to the volume backups of the first member:
#
#   kubectl exec blockdb-0 -- blockdb-cli --url http://127.0.0.1:8080 backup nightly
#
# Kubernetes adds no volume to a StatefulSet that exists. If yours has none for backups, run this before you apply the file.
# It keeps the pods and their data: kubectl delete statefulset blockdb --cascade=orphan
#
# Authentication is off. The network policy lets only pods with the label blockdb-client: "true" reach the port for clients.
# Not every network of Kubernetes enforces such policies.
---
apiVersion: v1
kind: Service
metadata:
  name: blockdb
  labels: { app: blockdb }
spec:
  selector: { app: blockdb }
  ports:
    - { name: http, port: 8080 }
---
# Gives each member a name of its own, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: blockdb-members
  labels: { app: blockdb }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: blockdb }
  ports:
    - { name: http, port: 8080 }
    - { name: raft, port: 9080 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blockdb
  labels: { app: blockdb }
spec:
  serviceName: blockdb-members
  replicas: 3
  # All members start at once: the first start waits until each of them answers.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: blockdb }
  template:
    metadata:
      labels: { app: blockdb }
    spec:
      terminationGracePeriodSeconds: 120
      automountServiceAccountToken: false
      enableServiceLinks: false # it would set BLOCKDB_PORT to an address, which is a setting of the server
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: blockdb }
      containers:
        - name: blockdb
          image: blockdb:0.4.0
          env:
            - name: BLOCKDB_CLUSTER_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: BLOCKDB_PEERS
              value: blockdb-0:blockdb-0.blockdb-members:8080,blockdb-1:blockdb-1.blockdb-members:8080,blockdb-2:blockdb-2.blockdb-members:8080
            - name: CLUSTER_SECRET
              valueFrom:
                secretKeyRef: { name: blockdb, key: cluster-secret }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: raft, containerPort: 9080 }
          # The probes stay as they are with TLS, because the server also answers them in plain HTTP.
          # A large ledger takes a while to open, but the server answers meanwhile.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
          # With /health/readable, the service keeps sending requests to members with a full disk. See docs/proxy.md.
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/blockdb }
            - { name: backups, mountPath: /var/backups/blockdb }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
    - metadata: { name: backups }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
# Kubernetes never takes away two members at once by itself.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: blockdb
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: blockdb }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: blockdb
spec:
  podSelector:
    matchLabels: { app: blockdb }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: blockdb }
    - from:
        - podSelector:
            matchLabels: { blockdb-client: "true" }
      ports:
        - port: http
