# kubectl create -f restore.yaml
#
# Adds what the cluster lacks from the volume of backup.yaml. It is safe to repeat. If all disks were lost and people have drawn
# since, the command refuses until you add --yes to its arguments.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: inkmesh-restore-
spec:
  backoffLimit: 0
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
        - name: restore
          image: registry.example.org/inkmesh:2.0.0
          args: [restore, --config, /etc/inkmesh/cluster.yaml, /backup/latest, "http://inkmesh:8081"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/inkmesh, readOnly: true}
            - {name: backup, mountPath: /backup}
            - {name: scratch, mountPath: /var/tmp}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: inkmesh}
              - secret: {name: inkmesh, items: [{key: token.secret, path: token.secret}]}
        - name: backup
          persistentVolumeClaim: {claimName: inkmesh-backup}
        # The command works on a copy of a damaged backup.
        - name: scratch
          emptyDir: {}
