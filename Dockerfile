# Builds the node image for kind and Docker on any computer that has Docker: docker build --tag skiff.invalid/node .
# With --build-arg KUBERNETES_VERSION=1.35, it emulates that version.
# With --build-arg CONTAINERD_RELEASE=trixie, its containerd is from that release of Debian.
ARG BASE=debian:12
FROM ${BASE} AS build
WORKDIR /skiff
COPY deploy deploy
RUN deploy/install
COPY . .
ARG CONTAINERD_RELEASE
RUN ROOTFS=/node deploy/node-image/build
ARG KUBERNETES_VERSION
RUN deploy/node-image/version-layer /version "$KUBERNETES_VERSION"

FROM scratch
COPY --from=build /node/ /
COPY --from=build /version/ /
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin container=docker KUBECONFIG=/etc/kubernetes/admin.conf
VOLUME /var
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint"]
