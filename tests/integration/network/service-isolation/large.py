"""Prints a large object: large.py KIND NAME NUMBER.... The functions below say what the numbers are."""
import json
import sys


def address(first, number):
    return f"{first}.{number // 250}.{number % 250 + 1}"


def ports(count):
    return [{"name": f"p{number}", "port": number} for number in range(1, count + 1)]


def service(name, port_count, external_ips=0):
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"ports": ports(port_count), "externalIPs": [address("198.18", number) for number in range(external_ips)]}}


def balancer(name, port_count, source_ranges=0, base_port=40000):
    """The router's address is the last of the source ranges."""
    ranges = [address("198.19", 2 * number) + "/32" for number in range(source_ranges)] + ["10.1.0.1/32"]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"type": "LoadBalancer", "allocateLoadBalancerNodePorts": False, "loadBalancerSourceRanges": ranges,
                     "ports": [{**port, "port": base_port + port["port"]} for port in ports(port_count)]}}


def endpoints(name, port_count, address_count=0):
    """Without a number of addresses, all ports lead to the first pod's server."""
    addresses = [address("198.20", number) for number in range(address_count)] or ["10.244.11.2"]
    return {"apiVersion": "v1", "kind": "Endpoints", "metadata": {"name": name},
            "subsets": [{"addresses": [{"ip": ip} for ip in addresses], "ports": [{**port, "port": 8080} for port in ports(port_count)]}]}


kinds = {"service": service, "balancer": balancer, "endpoints": endpoints}
print(json.dumps(kinds[sys.argv[1]](sys.argv[2], *map(int, sys.argv[3:]))))
