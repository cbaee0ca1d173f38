"""What each fuzz target parses, and where its seeds come from. A target needs no entry here: by default, its parsers are the sources of the
headers that it includes, and its seeds are the strings of the unit tests that include the same headers."""
import pathlib
import re
from collections.abc import Callable, Iterable

import seeds
import store_seeds
from seeds import as_json, certificate, documents, files, literals, objects, pairs, samples, with_selector

# The parsers that a client without credentials reaches. FILE:FUNCTION,... names the parser in a file that has other jobs too.
EXPOSED = {
    "common_httpd": "common/http/httpd_http1_*.c common/http/httpd_request.c common/http/http_reader.c",
    "common_httpd_http2": "common/http/httpd_http2*.c",
    "common_values": "common/json/json_parse.c common/base/base64.c common/api/selector.c",
    "apiserver_request": "apiserver/request/request_info.c apiserver/request/routes.c apiserver/request/accept.c apiserver/request/query.c apiserver/request/list_options.c"
    " apiserver/auth/impersonate.c common/base/duration.c apiserver/audit/event.c:source_addresses,audit_event_new"
    " common/trace/otlp.c:parse_hex,traceparent_parse",
    "apiserver_token": "apiserver/auth/jwt.c apiserver/auth/oidc.c:is_for_audience,check_token",
    "dns_message": "addons/dns/message.c addons/dns/answer.c addons/dns/resolve.c addons/dns/cache.c addons/dns/response.c",
    "dns_server": "addons/dns/server.c:server_handle,answer_request,forward_request,write_cached,forward_done addons/dns/server_tcp.c:handle_messages,queue_message addons/dns/server_udp.c:receive"
    " addons/dns/forward.c:on_response,retry addons/dns/exchange.c",
    "etcd-lite_greeting": "etcd-lite/gateway/front_judge.c",
    "ingress-controller_greeting": "addons/ingress-controller/client_hello.c addons/ingress-controller/proxy_protocol.c:proxy_protocol_length",
}
PARSERS = EXPOSED | {
    "apiserver_apply": "apiserver/apply/*.c",
    "apiserver_custom": "apiserver/structural/*.c",
    "apiserver_jsonpath": "apiserver/structural/jsonpath.c",
    "apiserver_encryption": "apiserver/encryption/config.c apiserver/encryption/ciphers.c",
    "apiserver_admission": "apiserver/admission/node_selector.c apiserver/admission/toleration_restriction.c apiserver/admission/image_policy.c",
    "apiserver_entry": "apiserver/auth/auth*_config.c apiserver/auth/oidc_claims.c apiserver/audit/policy.c",
    "apiserver_exit_status_guard": "apiserver/subresources/exit_status_guard.c common/http/spdy_headers.c",
    "apiserver_forms": "apiserver/schema/protobuf_message.c common/json/json_reader.c common/json/json_scan.c common/json/json_indent.c",
    "apiserver_patch": "apiserver/patch/*.c",
    "apiserver_policy": "apiserver/admission/policy_patch.c",
    "apiserver_protobuf": "apiserver/schema/protobuf*.c",
    "cel_expression": "common/cel/*.c",
    "cel_regex": "common/cel/regex*.c",
    "common_cron": "common/api/cron.c common/base/time_zone.c",
    "common_yaml": "common/json/yaml*.c",
    "containerd-shim_ttrpc": "runtime/containerd-shim/ttrpc.c:ttrpc_parse runtime/containerd-shim/bootstrap.c:bootstrap_parse runtime/containerd-shim/metrics.c:metrics_parse runtime/containerd-shim/rootfs.c:rootfs_shorten",
    "dns_corefile": "addons/dns/corefile/*.c addons/dns/plugins/*.c",
    "etcd-lite_backup": "etcd-lite/disk/bolt_read.c etcd-lite/member/restore.c:on_meta,on_key,on_lease,on_auth,is_kept,load_records,restore_read",
    "etcd-lite_entry": "etcd-lite/wire/entry.c etcd-lite/kv/apply.c",
    "etcd-lite_json": "etcd-lite/wire/*json*.c",
    "etcd-lite_port": "etcd-lite/network/transport.c etcd-lite/network/peer.c",
    "etcd-lite_request": "etcd-lite/kv/check.c etcd-lite/kv/apply.c etcd-lite/kv/range.c",
    "etcd-lite_segment": "etcd-lite/raft/segment.c:batch_size,has_unwritten_sector,log_segment_scan,is_damaged,segment_decode",
    "etcd-lite_wire": "etcd-lite/wire/msg.c",
    "flow_diagnosis": "tools/flow/path/sockets.c " + " ".join(f"tools/flow/diagnosis/{name}.c" for name in ("access", "clues", "container", "log", "errors", "targets")),
    "flow_recording": "tools/flow/client/recording.c:recording_parse,recording_add,recording_answer,derive_answer tools/flow/client/mask_text.c tools/flow/client/mask_objects.c tools/flow/messages/catalog.c",
    "flow_reports": "tools/flow/collector/otlp.c tools/flow/collector/intake.c tools/flow/terminal/story.c",
    "ingress-controller_gateway": "common/ingress/gateway*.c common/ingress/*_rule.c common/ingress/http_filters.c",
    "ingress-controller_ingress": "common/ingress/annotation*.c common/ingress/ingress.c common/ingress/model.c",
    "kube-proxy_policy": "common/network/policy.c kube-proxy/policy/table.c",
    "kubelet_config": "common/program/config_fields.c",
    "kubelet_cpus": "kubelet/devices/cpus.c:cpus_parse,cpus_format",
    "scheduler_config": "scheduler/config/*.c",
    "scheduler_objects": "scheduler/records/*_info.c",
    "skiff_input": "tools/skiff/machine/settings*.c tools/skiff/base/toml_tree.c tools/skiff/base/yaml_edit.c tools/skiff/kubeadm/translate.c tools/skiff/node/containerd_merge.c",
}
MORE_TESTS = {
    "apiserver_request": "apiserver/test_*request*.c",
    "cel_expression": "cel/*.c",
    "common_httpd": "common/httpd_*.h",
    "common_values": "common/test_json*.c",
    "dns_message": "dns/*.c",
    "etcd-lite_json": "etcd-lite/test_msg.c",
    "scheduler_config": "scheduler/test_config*.c",
}
KINDS = ("Pod", "Deployment", "Service", "Node")
# From the tests' strings to the form of input that the target takes.
INPUTS: dict[str, Callable[[list[bytes]], Iterable[bytes]]] = {
    "apiserver_apply": lambda texts: with_selector(8, pairs(texts + sorted(objects(*KINDS) * 2))),
    "apiserver_changes": lambda texts: pairs(texts + objects(*KINDS)),
    "apiserver_custom": lambda texts: pairs([text for text in texts if text.startswith(b'{"')]),
    "apiserver_decode": lambda texts: with_selector(3, texts + objects()),
    "apiserver_entry": lambda texts: texts + documents("Auth.*Configuration|Policy|.*AdmissionPolicy.*|.*WebhookConfiguration"),
    "apiserver_forms": lambda texts: texts + objects(),
    "apiserver_patch": lambda texts: with_selector(16, pairs(texts + objects(*KINDS))),
    "apiserver_protobuf": lambda texts: texts + objects(),
    "apiserver_token": lambda texts: texts + certificate("-x509"),
    "cel_expression": lambda texts: [text + b"\n{}" for text in texts],
    "cel_regex": pairs,
    "common_cron": lambda texts: texts + [b"TZ=Europe/Rome " + text for text in texts],
    "common_csr": lambda _: certificate(),
    "common_httpd_http2": lambda _: seeds.http2_exchanges(),
    "common_json_partial": lambda texts: with_selector(2, texts + objects("Pod")),
    "common_pem": lambda _: certificate("-x509"),
    "common_revocation": lambda _: samples("common_revocation") + certificate("-x509", "-set_serial", "0x534b" + "01" * 18),
    "common_tls_verify": lambda _: certificate("-x509"),
    "common_yaml": lambda texts: texts + [path.read_bytes() for path in files("deploy/addons/*.yaml")],
    "dns_message": seeds.dns_messages,
    "dns_server": lambda _: seeds.dns_exchanges(),
    "etcd-lite_backup": lambda _: store_seeds.backups(),
    "etcd-lite_entry": lambda _: store_seeds.commands(),
    "etcd-lite_greeting": lambda texts: [*texts, *seeds.client_hellos()],
    "etcd-lite_json": lambda texts: with_selector(16, texts),
    "etcd-lite_request": lambda _: store_seeds.requests(),
    "etcd-lite_segment": lambda _: store_seeds.segments(),
    "flow_diagnosis": lambda _: seeds.broken_pods(),
    "flow_recording": lambda _: seeds.flow_recordings(),
    "ingress-controller_gateway": seeds.gateway_inputs,
    "ingress-controller_greeting": lambda texts: [*texts, *seeds.client_hellos()],
    "ingress-controller_ingress": lambda texts: [*texts, *objects("Ingress"), *seeds.annotated_ingresses()],
    "kube-proxy_policy": lambda _: seeds.network_policies(),
    "kubelet_config": lambda texts: [*texts, *as_json(texts), *documents("KubeletConfiguration")],
    "kubelet_credential": lambda texts: [*texts, *as_json(texts)],
    "kubelet_pod": lambda texts: texts + objects("Pod"),
    "kubelet_static": lambda texts: texts + objects("Pod"),
    "scheduler_config": lambda texts: [*texts, *as_json(texts), *documents("KubeSchedulerConfiguration")],
    "scheduler_objects": lambda texts: texts + objects("Pod", "Node"),
    "skiff_input": lambda texts: [*texts, *as_json(texts)],
}


def source_of(target: str) -> pathlib.Path:
    return pathlib.Path(f"tests/fuzz/{target}.c")


def headers_of(target: str) -> list[str]:
    return re.findall(r'#include "(?!common/base/|common/json/json\.h|tests/)(.*)\.h"', source_of(target).read_text())


def parsers_of(target: str) -> list[pathlib.Path]:
    if target in PARSERS:
        return files(*(parser.partition(":")[0] for parser in PARSERS[target].split()))
    headers = headers_of(target)
    return files(*(f"{header}.c" for header in headers)) or files(*(f"{pathlib.Path(header).parent}/*.c" for header in headers))


def functions_of(target: str, path: str) -> list[str]:
    """Empty if the whole file counts."""
    named = re.search(rf"{re.escape(path)}:(\S+)", PARSERS.get(target, ""))
    return named[1].split(",") if named else []


def seeds_of(target: str) -> set[bytes]:
    includes = re.compile("|".join(f'"{header}.h"' for header in headers_of(target)))
    tests = [path for path in files("tests/unit/*/*.[ch]") if includes.search(path.read_text(errors="replace"))]
    if target in MORE_TESTS:
        if not (more := files(f"tests/unit/{MORE_TESTS[target]}")):
            raise SystemExit(f"tests/fuzz/targets.py: tests/unit/{MORE_TESTS[target]} matches no file")
        tests += more
    tests = tests or files(f"tests/unit/{target.split('_')[0]}/*.c")
    findings = {path.read_bytes() for path in files(f"tests/fuzz/findings/{target}-*")}
    return findings | set(INPUTS.get(target, list)([*literals([source_of(target), *tests]), *samples(target)]))


def dictionary_of(target: str) -> str:
    """In libFuzzer's format: the words that the parsers compare with, and those of NAME.dict."""
    words = {word for text in literals([source_of(target), *parsers_of(target)]) for word in (text, *text.split(b"."))}
    lines = ['"' + "".join(f"\\x{byte:02x}" for byte in word) + '"\n' for word in sorted(words) if re.fullmatch(rb"[^ %]{2,60}", word)]
    return "".join(['"null"\n', *lines, *(path.read_text() for path in files(f"tests/fuzz/{target}.dict"))])
