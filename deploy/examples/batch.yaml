# How many primes are there below a million? A thousand pods, 50 at a time, each with a thousand numbers of its own.
#
#   kubectl apply -f deploy/examples/batch.yaml
#   kubectl get job primes --watch
#   kubectl get pods -l job-name=primes -o jsonpath='{range .items[*]}{..terminated.message}{"\n"}{end}' | awk '{n += $1} END {print n}'
apiVersion: batch/v1
kind: Job
metadata: {name: primes}
spec:
  completionMode: Indexed
  completions: 1000
  parallelism: 50
  backoffLimitPerIndex: 2 # an index that fails three times keeps none of the others from their end
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
      - name: count
        image: skiff.local/busybox:1
        command:
        - awk
        - |
          BEGIN {
              first = ENVIRON["JOB_COMPLETION_INDEX"] * 1000
              for (n = first < 2 ? 2 : first; n < first + 1000; n++) {
                  for (d = 2; d * d <= n && n % d; d++);
                  primes += d * d > n
              }
              print primes >"/dev/termination-log" # what a pod says at its end stands in its status
          }
        resources: {requests: {cpu: 20m, memory: 4Mi}}
