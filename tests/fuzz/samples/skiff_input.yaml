- |
  # skiff.yaml, with a setting of each type
  controlPlaneEndpoint: "[fd00::1]:6443"
  networking:
    podSubnet: 10.244.0.0/16,fd01::/56 # both families
    backend: vxlan
  kubernetesVersion: 1.35
  featureGates: {EnvFiles: false}
  addons: {flow: true}
  apiServer:
    certSANs: ["*.a.test", 10.0.0.1]
    extraArgs: {v: "2"}
  scheduler: {extraArgs: [{name: v, value: "2"}]}
  etcd: {local: {program: etcd}}
  backup: {interval: 1h, keep: 2, directory: /a/b}
  registries: {a.test: {mirrors: ["https://b.test"], username: u, password: p, caFile: /c, insecure: false}}
  services: {manager: runit}
