"""stalling-registry.py PORT FILE: a registry without images that answers only once FILE exists. It prints what it is asked for."""
import os
import socket
import sys
import time

from http_server import Handler, Server


class Registry(Handler):
    def do_HEAD(self):
        if not os.path.exists(sys.argv[2]):
            sys.stdout.write(f"waiting {self.path}\n")
            sys.stdout.flush()
        while not os.path.exists(sys.argv[2]):
            time.sleep(0.05)
        self.send_error(404)


Server(Registry, "::" if socket.has_dualstack_ipv6() else "", int(sys.argv[1])).serve_forever()
