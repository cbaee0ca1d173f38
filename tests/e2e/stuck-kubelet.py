"""stuck-kubelet.py SOCKET RUNTIME FILE: relays gRPC calls to the runtime's socket. Listings of pods hang while FILE exists."""
import os
import sys
import time
from concurrent import futures

import grpc

socket, runtime, marker = sys.argv[1:]
channel = grpc.insecure_channel(f"unix://{runtime}")


class Relay(grpc.GenericRpcHandler):
    def service(self, details):
        def relay(request, context):  # a unary response is a stream of one message
            while details.method.endswith(("/ListPodSandbox", "/ListContainers")) and os.path.exists(marker) and context.is_active():
                time.sleep(0.1)
            responses = channel.unary_stream(details.method)(request, metadata=details.invocation_metadata)
            context.add_callback(responses.cancel)
            try:
                yield from responses
            except grpc.RpcError as error:
                context.abort(error.code(), error.details())
        return grpc.unary_stream_rpc_method_handler(relay)


server = grpc.server(futures.ThreadPoolExecutor(max_workers=64), handlers=[Relay()])
server.add_insecure_port(f"unix://{socket}")
server.start()
server.wait_for_termination()
