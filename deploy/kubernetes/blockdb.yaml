# A cluster of three members, with TLS, authentication and a backup. Load the image into your registry or nodes. Then:
#
#   blockdb-cli init cluster --host blockdb --backup-url s3://books/db \
#     --peers blockdb-0:blockdb-0.blockdb-members:8080,blockdb-1:blockdb-1.blockdb-members:8080,blockdb-2:blockdb-2.blockdb-members:8080
#   for m in blockdb-0 blockdb-1 blockdb-2; do kubectl create secret generic $m --from-file=cluster/keep/$m; done
#   kubectl create secret generic blockdb-aws --from-env-file=aws.env      if the bucket needs variables; see docs/operate/s3.md
#
# Move the ledger to the first member's volume, as first-volume.yaml says. Without it, the members wait, and form no cluster. Then:
#
#   kubectl apply -f deploy/kubernetes/blockdb.yaml
#   kubectl port-forward blockdb-0 8080
#
# Follow the other steps that init has printed, with the URL below. This writes a backup copy to the first member's volume backups:
#
#   blockdb-cli --url https://localhost:8080 backup nightly
#
# The network policy lets only pods with the label blockdb-client: "true" reach the port for clients.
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
  # A rolling update waits this long after a member is ready, so that its JVM has compiled the write path before the next one stops.
  # Older versions of Kubernetes ignore it with the policy above. There, lower updateStrategy.rollingUpdate.partition step by step.
  minReadySeconds: 60
  selector:
    matchLabels: { app: blockdb }
  template:
    metadata:
      labels: { app: blockdb }
    spec:
      # The pause of preStop, three times server.shutdown_timeout, and 30 seconds to close the database.
      terminationGracePeriodSeconds: 130
      automountServiceAccountToken: false
      enableServiceLinks: false # it would set BLOCKDB_PORT to an address, which is a setting of the server
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        # Otherwise each start walks through all files of the volumes, and makes the private keys accessible to the group.
        fsGroupChangePolicy: OnRootMismatch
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
          image: blockdb:0.7.0
          # The paths of the settings begin in the member's folder. The image sets the data directory to the volume.
          command: [sh, -c, 'cd "/etc/blockdb/$MEMBER" && exec blockdb-server --config blockdb.toml']
          env:
            - name: MEMBER
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          envFrom:
            - secretRef: { name: blockdb-aws, optional: true }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: raft, containerPort: 9080 }
          # The port has TLS, but the server also answers the probes in plain HTTP.
          # A large ledger takes a while to open, but the server answers meanwhile.
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
          # With /health/readable, the service keeps sending requests to members with a full disk. See docs/operate/proxy.md.
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          # The service keeps sending new connections to a terminating pod until every node has updated its routes.
          lifecycle:
            preStop:
              exec: { command: [sleep, "10"] }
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
            # All pods have one template. With subPathExpr each would see only its own folder, but no renewed certificate.
            - { name: blockdb-0, mountPath: /etc/blockdb/blockdb-0 }
            - { name: blockdb-1, mountPath: /etc/blockdb/blockdb-1 }
            - { name: blockdb-2, mountPath: /etc/blockdb/blockdb-2 }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: blockdb-0
          secret: { secretName: blockdb-0, defaultMode: 0440 }
        - name: blockdb-1
          secret: { secretName: blockdb-1, defaultMode: 0440 }
        - name: blockdb-2
          secret: { secretName: blockdb-2, defaultMode: 0440 }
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
