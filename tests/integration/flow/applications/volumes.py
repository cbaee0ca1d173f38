"""Mounts, files and claims."""
from programs import *

case("keeps-failing", "it runs, but cannot write", "readOnlyRootFilesystem", workload("while sleep 3; do touch /x; done", "securityContext: {readOnlyRootFilesystem: true}"))
case("full-volume", "the volume is too small", "No space left.*sizeLimit 1Mi", workload("dd if=/dev/zero of=/d/x bs=1M count=2", mount("/d"), volume("emptyDir: {medium: Memory, sizeLimit: 1Mi}")))
case("unshared", "the init container writes outside the volume", "mounted at /d.*container fetch: touch /tmp/page", workload("cat /d/page", mount("/d"), SCRATCH, init=[container("touch /tmp/page", name="fetch")]))
case("locked", "two replicas share their data", "lock.*uses the same claim", claim(), workload("mkdir /d/lock || exit; trap 'rmdir /d/lock' TERM; sleep 9999 & wait", mount("/d"), CLAIMED, "replicas: 2"))
case("mount-hides", "the volume hides the image's files", "hides", settings({"app.conf": "x"}), workload("cat /etc/passwd && sleep 9999", mount("/etc"), volume("emptyDir: {}")))
case("sub-path-typo", "subPath names no key", "subPath.*app.conf", settings({"app.conf": "x"}),
     workload("cat /opt/app.conf && sleep 9999", mount("/opt/app.conf", "subPath: app.cfg"), volume()))
case("read-only-root", "the root file system is read-only", "readOnlyRootFilesystem",
     workload("mkdir /cache && sleep 9999", "securityContext: {readOnlyRootFilesystem: true}"))
case("secret-mode", "only root may read the Secret", "defaultMode 0400.*runAsUser", thing("v1", "Secret", "key", "stringData: {id: x}"),
     workload("cat /keys/id && sleep 9999", mount("/keys"), "securityContext: {runAsUser: 1000}, " + volume("secret: {secretName: key, defaultMode: 256}")))
case("writes-config", "a ConfigMap's files are read-only", "Read-only.*configMap settings", settings({"a": "b"}), workload("echo c >>/c/a && sleep 9999", mount("/c"), volume()))
case("working-dir", "the script is not in the working directory", "workingDir|mounted at /s", settings({"run.sh": "sleep 9999"}),
     workload("", "command: [sh, run.sh], " + mount("/s"), volume()))
case("small-volume", "the PersistentVolume is too small", "no PersistentVolume matches.*too small", claim("storageClassName: NAMESPACE"), workload(SERVE, mount("/d"), CLAIMED),
     thing("v1", "PersistentVolume", "NAMESPACE, labels: {test: causes}",
           "spec: {storageClassName: NAMESPACE, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /tmp/unused}}"))
case("socket-path", "the node has no Docker socket", "docker.sock", workload(IDLE, mount("/s"), volume("hostPath: {path: /opt/docker.sock, type: Socket}")))
case("old-pod-lock", "the old pod holds the data", "locked.*uses the same claim", claim(),
     workload("until mkdir /d/held 2>&-; do echo database is locked; sleep 3; done; trap 'rmdir /d/held' TERM; (" + SERVE + ") & wait",
              READY + ", " + mount("/d"), CLAIMED), then=RESTART)
case("one-pod-claim", "the old pod holds a ReadWriteOncePod claim", "blocks itself", claim(mode="ReadWriteOncePod"), workload(SERVE, mount("/d"), CLAIMED), then=RESTART)
case("laptop-path", "the hostPath is a directory of the user's computer", "No such file.*hostPath /tmp", workload("cat /c/ice.properties", mount("/c"), volume("hostPath: {path: /tmp}")))
case("full-directory", "the database wants an empty directory", "not empty.*persistentVolumeClaim data.*/data", claim(),
     workload('mkdir -p /data/lost+found; echo \'initdb: directory "/data" exists but is not empty\'; exit 1', mount("/data"), CLAIMED))
case("released-volume", "the volume still names a deleted claim", "Released.*claimRef", claim("storageClassName: NAMESPACE"), workload(SERVE, mount("/d"), CLAIMED),
     thing("v1", "PersistentVolume", "NAMESPACE, labels: {test: causes}", """spec: {storageClassName: NAMESPACE, capacity: {storage: 2Gi}, accessModes: [ReadWriteOnce],
           hostPath: {path: /tmp}, claimRef: {namespace: NAMESPACE, name: data, uid: deleted}}"""))
case("read-only-tmp", "/tmp is part of the read-only root", "emptyDir volume at /tmp", workload("touch /tmp/x && " + IDLE, "securityContext: {readOnlyRootFilesystem: true}"))
case("read-only-mount", "the mount is readOnly", "mounted read-only at /d", workload("touch /d/x && " + IDLE, mount("/d", "readOnly: true"), SCRATCH))
case("small-shm", "/dev/shm is too small", "/dev/shm/x.: No space left", workload("dd if=/dev/zero of=/dev/shm/x bs=1M count=70 && " + IDLE))
case("sts-storage-quota", "the quota has no room for the second replica's claim", "requests\\.storage|exceeded quota|ResourceQuota",
     thing("v1", "ResourceQuota", "disks", "spec: {hard: {requests.storage: 3Gi}}"),
     workload(SERVE, mount("/data"), kind="StatefulSet",
              spec="volumeClaimTemplates: [{metadata: {name: v}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}]"),
     then=[*up("sts/web"), "scale sts/web --replicas=2"], ask="sts/web")
case("small-shared-memory", "/dev/shm has only 64 MB", "/dev/shm|shared memory|SIGBUS|Bus error",
     job("python3 -uc \"from multiprocessing.shared_memory import SharedMemory as M; print('loading'); n = 80 << 20; m = M(None, True, n); m.buf[:] = bytes(n)\"",
         PYTHON, spec="backoffLimit: 0"), ask="job/task")
case("items-omit-key", "the volume's items list leaves out a key that the program reads", "items(?!-)|routes\\.json", settings({"app.json": "{}", "routes.json": "[]"}),
     *mounted(server(before="for (const f of ['app', 'routes']) fs.readFileSync(`/config/${f}.json`)"), "/config", "configMap: {name: settings, items: [{key: app.json, path: app.json}]}"))
case("sub-path-not-expanded", "subPath is used where subPathExpr was meant, so an empty directory is mounted", "subPath|\\$\\(TENANT\\)",
     workload("cat /site/index.html && exec httpd -f -p 8080 -h /site", env(TENANT="acme") + ", " + mount("/site", "subPath: '$(TENANT)'"), SCRATCH,
              init=[container("mkdir -p /all/acme; echo hi >/all/acme/index.html", mount("/all"), "fetch")]))
case("file-over-directory", "a subPath file is mounted on a directory", "[Nn]ot a directory|subPath", settings({"default.conf": "server { listen 8080; root /app/html; }"}),
     workload("", "image: 'nginx:1', " + mount("/app/conf.d", "subPath: default.conf"), volume()))
case("claim-block-mode", "the claim template asks for a block device, which is mounted as a directory", "Block|volumeMode|block(?!-)",
     workload(text=mount("/data"), kind="StatefulSet",
              spec="volumeClaimTemplates: [{metadata: {name: v}, spec: {volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]"), ask="sts/web")

case("shared-claim", "a local volume may be ReadWriteMany", HEALTHY, claim(mode="ReadWriteMany"), workload(SERVE, mount("/d"), CLAIMED))
case("claim-awaits-cron", "the claim is Pending until the CronJob first runs", HEALTHY, claim(),
     edit(cron_job(":"), "spec.jobTemplate.spec", job("date >/data/last", mount("/data"), CLAIMED)["spec"]), ask="cronjob/task,")
