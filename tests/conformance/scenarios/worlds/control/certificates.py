"""A client that requests certificates. In the view, a certificate is replaced by what it says."""
import base64
import ipaddress

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from api import at
from session import Player
from user import User

KIND = "CertificateSigningRequest"
ALT_NAMES = {"dns": x509.DNSName, "email": x509.RFC822Name, "uri": x509.UniformResourceIdentifier,
             "id": lambda text: x509.RegisteredID(x509.ObjectIdentifier(text)),
             "ip": lambda text: x509.IPAddress(ipaddress.ip_address(text))}


def encode_request(subject, alt_names, is_ca):
    name = x509.Name.from_rfc4514_string(subject) if subject else x509.Name([])
    builder = x509.CertificateSigningRequestBuilder().subject_name(name)
    if alt_names:
        builder = builder.add_extension(x509.SubjectAlternativeName([ALT_NAMES[kind](text) for kind, text in alt_names.items()]), False)
    if is_ca:
        builder = builder.add_extension(x509.BasicConstraints(True, None), True)
    request = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    return base64.b64encode(request.public_bytes(serialization.Encoding.PEM)).decode()


def describe_extension(extension):
    value = extension.value
    if isinstance(value, x509.AuthorityKeyIdentifier):
        return "set"
    if isinstance(value, x509.ExtendedKeyUsage):
        value = [usage.dotted_string for usage in value]
    elif isinstance(value, x509.SubjectAlternativeName):
        value = [str(name.value) for name in value]
    elif isinstance(value, x509.KeyUsage):
        value = value.public_bytes().hex()
    elif isinstance(value, x509.BasicConstraints):
        value = "CA" if value.ca else "no CA"
    return f"{'critical ' if extension.critical else ''}{value}"


def describe_certificate(encoded):
    certificate = x509.load_pem_x509_certificate(base64.b64decode(encoded))
    start, end = (getattr(certificate, name + "_utc", None) or getattr(certificate, name)
                  for name in ("not_valid_before", "not_valid_after"))
    seconds = (end - start).total_seconds()
    # The library keeps the values of one attribute in a set, whose order differs between runs.
    subject = ",".join("+".join(sorted(each.rfc4514_string() for each in part)) for part in reversed(certificate.subject.rdns))
    return {"subject": subject, "subject-der": certificate.subject.public_bytes().hex(),
            "seconds": seconds if seconds < 100000 else "until the CA expires",
            **{extension.oid.dotted_string: describe_extension(extension) for extension in certificate.extensions}}


class Certificates(Player):
    def step_request(self, step):
        """{request: NAME, subject: "CN=a,O=b", alt-names: {dns|ip|email|uri|id: NAME}, ca: true, spec: {signerName: ..., usages: ...}}"""
        spec = {"request": encode_request(step["subject"], step.get("alt-names", {}), step.get("ca")), **step["spec"]}
        return self.session.player(User).create({"kind": KIND, "name": step["request"], "spec": spec})

    def step_decide(self, step):
        """{decide: TARGET, as: Approved|Denied}"""
        patch = {"status": {"conditions": [{"type": step["as"], "status": "True", "reason": "Scenario"}]}}
        return self.session.player(User).for_each(step["decide"], "PATCH", "/approval", patch)

    def adjust(self, thing):
        if thing["kind"] == KIND:
            del thing["spec"]["request"]
            thing["spec"].pop("extra", None)  # the fingerprint of the client's certificate
            if encoded := at(thing, "status.certificate"):
                thing["status"]["certificate"] = describe_certificate(encoded)


PLAYER = Certificates
