"""Servers of other people: the certificates that real operators create, and an HTTPS server that can misbehave."""
import base64
import collections
import datetime
import ipaddress
import json
import socket
import ssl
import struct

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from harness import PKI, write
from http_server import Handler, Server

HOST = "hook.default.svc"
Issued = collections.namedtuple("Issued", "certificate key pem")


def issue(common_name, by=None, names=(), ca=False, days=(-1, 2), key=None, extensions=()):
    """Self-signed without `by`. It has key identifiers only if they are among the extensions."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)] if common_name else [])
    start, end = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=d) for d in days)
    builder = x509.CertificateBuilder(by.certificate.subject if by else subject, subject, key.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(start).not_valid_after(end).add_extension(x509.BasicConstraints(ca, None), True)
    if names:
        alternatives = [x509.IPAddress(ipaddress.ip_address(n)) if n[0].isdigit() else x509.DNSName(n) for n in names]
        builder = builder.add_extension(x509.SubjectAlternativeName(alternatives), not common_name)
    for extension in extensions:
        builder = builder.add_extension(extension, isinstance(extension, x509.UnrecognizedExtension))
    signer = by.key if by else key
    certificate = builder.sign(signer, None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256())
    return Issued(certificate, key, certificate.public_bytes(serialization.Encoding.PEM).decode())


def load(name):
    """A certificate of the control plane's PKI."""
    pem = (PKI / f"{name}.crt").read_text()
    return Issued(x509.load_pem_x509_certificate(pem.encode()), serialization.load_pem_private_key((PKI / f"{name}.key").read_bytes(), None), pem)


def private_pem(key):
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()


def b64(text):
    return base64.b64encode(text.encode()).decode()


def certificate_cases():
    """By name: the chain that is served, the bundle, and a part of the error, or None if it is accepted."""
    names, unknown = [HOST, "localhost", "127.0.0.1"], "x509: certificate signed by unknown authority"
    ca, twin, expired = issue("ca", ca=True), issue("ca", ca=True), issue("old", ca=True, days=(-3, -1))
    leaf, empty = issue("leaf", ca, names), issue("", names=names)
    knative, middle = issue(HOST, names=names, ca=True), issue("middle", ca, ca=True)
    no_ca, impostor = issue("no-ca", ca), issue("middle", ca=True)
    reissued = issue("ca", ca=True, key=ca.key, extensions=[x509.SubjectKeyIdentifier(b"new")])
    constrained = issue("constrained", ca=True, extensions=[x509.NameConstraints([x509.DNSName("example.com")], None)])
    clients = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])
    client_ca = issue("clients", ca=True, extensions=[clients])
    encipher_only = x509.KeyUsage(False, False, True, True, False, False, False, False, False)
    critical = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\x05\x00")
    edwards = issue("edwards", ca=True, key=ed25519.Ed25519PrivateKey.generate())
    unreadable = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    return {
        "ordinary": ([leaf], ca.pem, None),
        "empty-subject": ([empty], empty.pem, None),
        "subject-of-the-ca": ([issue(HOST, knative, names)], knative.pem, None),
        "twin-first": ([leaf], twin.pem + ca.pem, None),
        "twin-last": ([leaf], ca.pem + twin.pem, None),
        "unreadable-block": ([leaf], unreadable + ca.pem + unreadable, None),
        "truncated-block": ([leaf], twin.pem[:100] + "\n" + ca.pem, None),
        "key-and-text": ([leaf], "a comment\n" + private_pem(twin.key) + ca.pem.replace("\n", "\r\n"), None),
        "renewed-ca": ([issue("leaf", expired, names)], expired.pem + issue("old", ca=True, key=expired.key).pem, None),
        "other-key-identifier": ([issue("leaf", ca, names, extensions=[x509.AuthorityKeyIdentifier(b"old", None, None)])], reissued.pem, None),
        "intermediate": ([issue("leaf", middle, names), middle], ca.pem, None),
        "unordered-chain": ([issue("leaf", middle, names), ca, impostor, middle], ca.pem, None),
        "intermediate-in-bundle": ([issue("leaf", middle, names)], middle.pem, None),
        "leaf-in-bundle": ([leaf], leaf.pem, None),
        "wildcard": ([issue("leaf", ca, ["*.Default.svc", "127.0.0.1"])], ca.pem, None),
        "ed25519": ([issue("leaf", edwards, names, key=ed25519.Ed25519PrivateKey.generate())], edwards.pem, None),
        "no-digital-signature": ([issue("leaf", ca, names, key=rsa.generate_private_key(65537, 2048), extensions=[encipher_only])], ca.pem, None),
        "no-san": ([issue(HOST, ca)], ca.pem, "x509: certificate relies on legacy Common Name field, use SANs instead"),
        "address-only": ([issue(HOST, ca, ["127.0.0.1"])], ca.pem, f"x509: certificate is not valid for any names, but wanted to match {HOST}"),
        "other-name": ([issue(HOST, ca, ["a.svc", "*.svc"])], ca.pem, f"x509: certificate is valid for a.svc, *.svc, not {HOST}"),
        "other-ca": ([leaf], twin.pem, unknown),
        "other-self-signed": ([empty], issue("", names=names).pem, unknown),
        "own-ca-sent": ([issue("leaf", twin, names), twin], ca.pem, unknown),
        "forged-intermediate": ([issue("leaf", impostor, names), impostor, middle], ca.pem, unknown),
        "issuer-is-no-ca": ([issue("leaf", no_ca, names), no_ca], ca.pem, unknown),
        "root-is-no-ca": ([issue("leaf", no_ca, names)], no_ca.pem, unknown),
        "system-roots": ([leaf], "", unknown),
        "expired": ([issue("leaf", ca, names, days=(-3, -1))], ca.pem, "x509: certificate has expired or is not yet valid: current time"),
        "not-yet-valid": ([issue("leaf", ca, names, days=(1, 2))], ca.pem, " is before "),
        "expired-ca": ([issue("leaf", expired, names)], expired.pem, "x509: certificate has expired"),
        "for-clients": ([issue("leaf", ca, names, extensions=[clients])], ca.pem, "x509: certificate specifies an incompatible key usage"),
        "ca-for-clients": ([issue("leaf", client_ca, names)], client_ca.pem, "x509: certificate specifies an incompatible key usage"),
        "name-constraint": ([issue("leaf", constrained, names)], constrained.pem, "failed to verify certificate"),
        "critical-extension": ([issue("leaf", ca, names, extensions=[critical])], ca.pem, "failed to verify certificate"),
        "unreadable-bundle": ([leaf], unreadable, "unable to load root certificates: failed to parse certificate"),
        "no-pem": ([leaf], "text", "unable to load root certificates: unable to parse bytes as PEM block"),
    }


# --- the server ---
# A route is a function from a Request to a document, a Reply, or one of these three.
RESET, CLOSE, NO_LENGTH = "reset the connection", "close it without a response", collections.namedtuple("NoLength", "body")
Reply = collections.namedtuple("Reply", "status headers body", defaults=({}, ""))
Request = collections.namedtuple("Request", "method body headers certificate")
routes, requests = {}, collections.defaultdict(list)


def in_turn(*steps):
    """A route that takes the next step for each request, and repeats the last."""
    left = list(steps)

    def route(request):
        step = left.pop(0) if len(left) > 1 else left[0]
        return step(request) if callable(step) else step
    return route


def redirect(status, location):
    return lambda _: Reply(status, {"Location": location})


class Routes(Handler):
    def do_POST(self):
        path = self.path.split("?")[0]
        request = Request(self.command, self.read_json(), self.headers, bool(self.connection.getpeercert()))
        requests[path].append(request)
        answer = routes[path](request) if path in routes else Reply(404)
        self.close_connection = not self.server.keeps_connections  # clients repeat what fails on a kept connection
        if answer is RESET:
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            socket.close(self.connection.detach())
        elif isinstance(answer, NO_LENGTH):
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n" + json.dumps(answer.body).encode())
        elif answer is not CLOSE:
            reply = answer if isinstance(answer, Reply) else Reply(200, {}, json.dumps(answer))
            self.reply(reply.status, reply.body, {**reply.headers, "Connection": "close" if self.close_connection else "keep-alive"})

    do_GET = do_POST


def use_chain(context, chain):
    context.load_cert_chain(write("foreign.pem", "".join(c.pem for c in chain) + private_pem(chain[0].key)))


def serve(chain, version=None, keeps_connections=False):
    """Starts a server for `routes`; its `url` is by address."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=PKI / "ca.crt")
    context.verify_mode = ssl.CERT_OPTIONAL
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if version:
        context.minimum_version = context.maximum_version = version
    use_chain(context, chain)
    server = Server(Routes, tls=context).start(poll_seconds=3600)
    server.context, server.keeps_connections = context, keeps_connections
    return server
