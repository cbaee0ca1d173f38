# Keeps pods starting and stopping while the sandbox is upgraded.
apiVersion: batch/v1
kind: Job
metadata: {name: busy}
spec:
  completions: 1000
  parallelism: 2
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: busy
        image: skiff.local/busybox:1
        command: [sleep, "0.5"]
        volumeMounts: [{name: secret, mountPath: /secret}]
      volumes: [{name: secret, secret: {secretName: shop}}]
