"""main.py PROGRAM FOLDER STORE_PORT [SCENARIO...]. With OBSERVATIONS=FILE it writes down what the server showed."""
import importlib
import json
import os
import sys
import traceback

import harness

for name in sys.argv[4:] or ["fairness", "authentication", "authorization", "audit", "tracing", "outbound", "access", "prefix", "admission",
                             "credentials", "promises", "objects", "front_proxy"] + ["gates"] * harness.COMPARED:
    for scenario in importlib.import_module(name).SCENARIOS:
        try:
            scenario()
        except Exception:
            traceback.print_exc()
            harness.check(f"{name}: {scenario.__name__} runs to its end", False)
if harness.COMPARED:
    with open(os.environ["OBSERVATIONS"], "w") as out:
        json.dump(harness.observations, out)
print(f"{harness.results.count(True)} passed, {harness.results.count(False)} failed")
sys.stdout.flush()
os._exit(not all(harness.results))  # The servers' threads may be using OpenSSL, which a normal exit would free under them.
