addons: {flow: true}
containerd: {root: /var/lib/containerd, state: /run/containerd, runtime: crun}
nodeRegistration:
  # The disk is the computer's, which may be nine tenths full of other things.
  kubeletExtraArgs:
    eviction-hard: memory.available<100Mi,nodefs.available<500Mi
    image-gc-high-threshold: 100
