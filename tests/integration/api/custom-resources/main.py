"""main.py API STORE PKI PREFIX: answers about custom resources. tests/conformance/extensions/answers asks kube-apiserver for the same."""
import pathlib, sys

sys.path += [str(pathlib.Path(__file__).parent / directory) for directory in ("../../../tools", "../apply", "../foreign-values")]
import definitions, mutations, reads, writes
from api_checks import finish

for module in reads, writes, mutations, definitions:
    for scenario in module.SCENARIOS:
        scenario()
finish()
