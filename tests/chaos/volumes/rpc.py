"""gRPC servers whose calls are the methods of an object."""
from concurrent import futures
from pathlib import Path
from types import ModuleType

import grpc

import history


class Refusal(Exception):
    """Ends a call with a status code and a message."""


class Service(grpc.GenericRpcHandler):
    def __init__(self, target: object, messages: ModuleType) -> None:
        self.target, self.messages = target, messages

    def service(self, details: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler | None:
        name = details.method.rsplit("/", 1)[1]
        method = getattr(self.target, name, None)
        if not method:
            return None
        request_type = getattr(self.messages, {"GetInfo": "InfoRequest", "NotifyRegistrationStatus": "RegistrationStatus"}.get(name, f"{name}Request"))

        @history.reporting_errors
        def handle(request, context: grpc.ServicerContext) -> bytes:
            try:
                response = method(request, context)
                return response.SerializeToString() if response else b""
            except Refusal as refusal:
                context.set_code(refusal.args[0])
                context.set_details(refusal.args[1])
                return b""
        return grpc.unary_unary_rpc_method_handler(handle, request_deserializer=request_type.FromString)


def serve(socket: Path, target: object, messages: ModuleType) -> grpc.Server:
    """A method may return None for an empty response."""
    socket.parent.mkdir(parents=True, exist_ok=True)
    socket.unlink(missing_ok=True)
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=64), handlers=[Service(target, messages)])
    server.add_insecure_port(f"unix://{socket}")
    server.start()
    return server
