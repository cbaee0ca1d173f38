"""Images, commands and scripts."""
from manifests import *

case("crlf", "the script has Windows line endings", r"\A(?!.*msg).*Windows line endings", settings({"run": "#!/bin/sh\r\nsleep 9999\r\n"}),
     workload("", "command: [/s/run], " + mount("/s"), volume("configMap: {name: settings, defaultMode: 493}")))
case("pull-policy", "the image is on the node, but always pulled", "imagePullPolicy: IfNotPresent", workload(SERVE, "imagePullPolicy: Always"))
case("no-shell", "&& without a shell", "echo a && sleep", workload("", "command: [echo, a, '&&', sleep, '999']"))
case("one-string", "the command is one string", "one item", workload("", "command: ['httpd -f -p 8080']"))
case("script-mode", "the script is not executable", "defaultMode", settings({"run.sh": "#!/bin/sh\nsleep 9999\n"}),
     workload("", "command: [/s/run.sh], " + mount("/s"), volume()))
case("same-port", "two containers use one port", "already in use.*container app: .*-p 8080", workload(beside=[container(name="second")]))
case("daemonizes", "the server goes into the background", "foreground", workload("httpd -p 8080"))
case("no-bash", "the script needs bash", "lacks its interpreter /bin/bash", settings({"run": "#!/bin/bash\nsleep 9999\n"}),
     workload("", "command: [/s/run], " + mount("/s"), volume("configMap: {name: settings, defaultMode: 493}")))
case("split-script", "sh -c gets its line in pieces", "only the next item", workload("", "command: [sh, -c], args: [sleep, '9999']"))
case("no-command", "the pod has no command", "no `command`", workload(""))
case("interactive", "the shell needs a terminal", "code 0.*its command: /bin/sh", workload("", "command: [/bin/sh]"))
case("tool-image", "a one-off command is a Deployment", "use a Job", workload("", "command: [uname, -a]"))
case("lost-entrypoint", "command has only the flags", "`--port` not found", workload("", "command: [--port, '8080']"))
case("pull-secret", "the pull Secret is missing", "imagePullSecrets", workload(SERVE, "image: registry.test/shop:1", "imagePullSecrets: [{name: registry}]"))

case("toolbox", "a shell with a terminal waits", HEALTHY, workload("", "stdin: true, tty: true"))
