"""What stands behind the apiserver: a pod, a kubelet and an aggregated API. All of them trust it, and record what they are asked."""
import posixpath
import re
import urllib.parse

import world
from http_server import Handler, Server, server_tls

Asked = []  # "backend METHOD path", until the reader empties it


class Pod(Handler):
    HARMLESS = ()

    def respond(self):
        self.read_body()
        while self.headers.get("Transfer-Encoding") and len(self.rfile.read(int(self.rfile.readline(), 16) + 2)) > 2:
            continue
        path, _, query = self.requestline.split()[1].partition("?")
        if self.command not in self.HARMLESS:
            Asked.append(f"{type(self).__name__.lower()} {self.command} {urllib.parse.unquote(path)}")
        self.reply(*((400, {}) if self.headers.get("Upgrade") else self.answer(urllib.parse.unquote(path), query)))

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_TRACE = respond

    def answer(self, path, query):
        return 200, {}


class Kubelet(Pod):
    pass


class Aggregated(Pod):
    """Reads a URL as servers in Go do: it resolves dot segments, and drops parameters with a semicolon or an invalid escape."""
    HARMLESS = "GET", "HEAD"  # the marks in the response show what was read

    def answer(self, path, query):
        rest = posixpath.normpath(path).removeprefix(world.AGGREGATED)
        if not rest:
            return 200, {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": world.AGGREGATED[6:], "resources": []}
        found = re.fullmatch(r"(?:/watch)?(?:/namespaces/([^/]+))?/gadgets(?:/([^/]+).*)?", rest)
        if not found:
            return 404, {}
        namespace, name = found.groups()
        valid = "&".join(pair for pair in query.split("&") if not re.search(r";|%(?![0-9a-fA-F]{2})", pair))
        selector = urllib.parse.parse_qs(valid, keep_blank_values=True).get("fieldSelector", [""])[0]
        names = [name] if name else re.findall(r"(?:^|,)metadata\.name==?([^,]*)", selector)
        return 200, [world.mark("gadgets", space, own) for space in world.NAMESPACES for own in world.NAMES
                     if namespace in (None, space) and all(wanted == own for wanted in names)]


def start(pki):
    tls = server_tls(pki / "backend.crt", pki / "server.key")
    for handler, port in (Pod, world.POD_PORT), (Kubelet, world.KUBELET_PORT), (Aggregated, world.AGGREGATED_PORT):
        Server(handler, world.ADDRESS, port, None if handler is Pod else tls).start()
