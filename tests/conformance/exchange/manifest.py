#!/usr/bin/python3
"""manifest.py flags|probes FILE: prints the flags, or the URLs of the probes, of a static pod that kubeadm has generated."""
import sys
import yaml

if len(sys.argv) != 3:
    print(__doc__)
    sys.exit(sys.argv[1:] != ["--help"])
with open(sys.argv[2], encoding="utf-8") as file:
    container = yaml.safe_load(file)["spec"]["containers"][0]
if sys.argv[1] == "flags":
    print(*container["command"][1:], sep="\n")
else:
    ports = {port["name"]: port["containerPort"] for port in container.get("ports", [])}
    for get in (value["httpGet"] for name, value in container.items() if name.endswith("Probe")):
        print(f"{get['scheme'].lower()}://{get['host']}:{ports.get(get['port'], get['port'])}{get['path']}")
