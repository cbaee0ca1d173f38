"""record.py API STORE PKI FILE SEED COUNT: writes what kube-apiserver makes of the generated requests, and what it lets each user read."""
import gzip
import json
import pathlib
import sys

import shapes
import world
from api_checks import check, finish
from observer import Observer

api_url, store_url, pki, file, seed, count = sys.argv[1:]
observer = Observer(api_url, store_url, pathlib.Path(pki))
requests = shapes.generate(int(seed), int(count))
recording = {"seed": int(seed), "digest": shapes.digest(requests),
             "readable": {name: world.readable_marks(observer.api, user) for name, user in world.USERS.items()},
             "outcomes": observer.observe(requests)}
check("kube-apiserver has let each kind of backend be reached",
      {"pod", "kubelet", "aggregated"} <= {effect.split()[0] for outcome in recording["outcomes"] for effect in outcome.effects})
pathlib.Path(file).write_bytes(gzip.compress(json.dumps(recording).encode(), mtime=0))
finish()
