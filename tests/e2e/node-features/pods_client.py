"""A client of the kubelet's Pods API.

pods_client.py list: prints the pods' names.
pods_client.py get UID: prints the pod as a request body for the apiserver.
pods_client.py watch NAME: prints the events of that pod until it is deleted.
pods_client.py crowd: opens watches until one is refused, and prints how many it got.
"""
import itertools
import sys

import grpc
from kubelet.server import pods_api_pb2 as api

channel = grpc.insecure_channel("unix:///var/lib/kubelet/pods-api/pods-api.sock")
command, argument = (sys.argv + [""])[1:3]


def call(method, uid=""):
    return channel.unary_unary(f"/v1alpha1.Pods/{method}", api.Request.SerializeToString, api.List.FromString)(api.Request(uid=uid), timeout=60).pods


def watch():
    return channel.unary_stream("/v1alpha1.Pods/WatchPods", api.Request.SerializeToString, api.Event.FromString)(api.Request(), timeout=600)


def name_of(pod):
    """The metadata is field 1 of a pod, and the name is field 1 of that."""
    return api.List.FromString(api.List.FromString(pod).pods[0]).pods[0].decode()


def print_events(name):
    for event in watch():
        if not event.pod or name_of(event.pod) == name:
            print(api.Change.Name(event.type), flush=True)
            if event.type == api.DELETED:
                return


streams = []
try:
    if command == "list":
        print(*map(name_of, call("ListPods")), sep="\n")
    elif command == "get":
        sys.stdout.buffer.write(b"k8s\0\n\t\n\x02v1\x12\x03Pod" + api.Event(pod=call("GetPod", argument)[0]).SerializeToString())
    elif command == "watch":
        print_events(argument)
    else:
        for stream in itertools.islice(iter(watch, None), 100):
            next(stream)
            streams.append(stream)
except grpc.RpcError as error:
    sys.exit(f"{error.code().name} with {len(streams)} watches: {error.details()}")
