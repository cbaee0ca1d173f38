featureGates: {Imaginary: true}
networking: {podSubnet: 10.50.0.0/16, serviceSubnet: 10.60.0.0/16}
containerdConfigPatches:
  - |-
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
nodes:
  - role: control-plane
    labels: {tier: front}
    extraPortMappings: [{containerPort: 30000, hostPort: 8000}]
    extraMounts: [{hostPath: WORK/audit.yaml, containerPath: /etc/kubernetes/policies/audit.yaml, readOnly: true}]
    kubeadmConfigPatches:
      - "{kind: KubeletConfiguration, maxPods: 77}"
      - |
        kind: ClusterConfiguration
        apiServer:
          extraArgs: {audit-policy-file: /policies/audit.yaml, audit-log-path: /var/log/audit/api.log}
          extraVolumes:
            - {name: policies, hostPath: /etc/kubernetes/policies, mountPath: /policies, readOnly: true}
            - {name: log, hostPath: /var/log/audit, mountPath: /var/log/audit, pathType: DirectoryOrCreate}
