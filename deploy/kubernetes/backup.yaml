# Updates one backup of the whole cluster every night. The next run erases deleted drawings there too, so keep generations as
# snapshots of this volume. docs/operating/copies.md explains the command.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: inkmesh-backup
spec:
  accessModes: [ReadWriteOnce]
  # 2.5 times the cluster's data, counted once: a run that removes deleted bytes rewrites the file.
  resources:
    requests: {storage: 50Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: inkmesh-backup
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A run that hangs must not prevent the next one, which continues its work.
      activeDeadlineSeconds: 82800
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: registry.example.org/inkmesh:2.0.0
              args: [backup, --config, /etc/inkmesh/cluster.yaml, --warn-after, 36h, "http://inkmesh:8081", /backup/latest]
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: config, mountPath: /etc/inkmesh, readOnly: true}
                - {name: backup, mountPath: /backup}
          volumes:
            - name: config
              projected:
                defaultMode: 0440
                sources:
                  - configMap: {name: inkmesh}
                  - secret: {name: inkmesh, items: [{key: token.secret, path: token.secret}]}
            - name: backup
              persistentVolumeClaim: {claimName: inkmesh-backup}
