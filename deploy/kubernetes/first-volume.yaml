# The data volume of the member blockdb-0, and a pod through which you fill it. Do that while no member runs, with the ledger of
# init or with a restored one. The volume must be empty.
#
#   kubectl apply -f deploy/kubernetes/first-volume.yaml && kubectl wait --for=condition=Ready pod/blockdb-fill
#   (cd cluster/blockdb-0/data && tar -cf - *) | kubectl exec -i blockdb-fill -- tar -xkf - -C /var/lib/blockdb
#   kubectl delete pod blockdb-fill
#
# Once the cluster runs, delete cluster/blockdb-0/data. A second start from it would give the ledger another history.
# Never give this file to 'kubectl delete', which would delete the volume.
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-blockdb-0 # The StatefulSet takes the claim with this name.
  labels: { app: blockdb }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: v1
kind: Pod
metadata:
  name: blockdb-fill
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: fill
      image: blockdb:0.7.0
      command: [sleep, "86400"]
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: data, mountPath: /var/lib/blockdb }
  volumes:
    - name: data
      persistentVolumeClaim: { claimName: data-blockdb-0 }
