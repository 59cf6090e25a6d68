# sed s/POD/inkmesh-3/ retire.yaml | kubectl create -f -
#
# Erases the store of a removed node once the cluster has all its strokes. Otherwise the Job fails, and its log says why.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: inkmesh-retire-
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
        - name: retire
          image: registry.example.org/inkmesh:2.0.0
          args: [retire, --config, /etc/inkmesh/cluster.yaml, --node, POD, "http://inkmesh:8081"]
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
            defaultMode: 0440
            sources:
              - configMap: {name: inkmesh}
              - secret: {name: inkmesh, items: [{key: token.secret, path: token.secret}]}
        - name: data
          persistentVolumeClaim: {claimName: data-POD}
