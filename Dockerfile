# Builds the node image for kind and Docker on any computer that has Docker: docker build --tag skiff.invalid/node .
ARG BASE=debian:12
FROM ${BASE} AS build
WORKDIR /skiff
COPY deploy deploy
RUN deploy/install
COPY . .
RUN ROOTFS=/node deploy/node-image/build

FROM scratch
COPY --from=build /node/ /
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin container=docker KUBECONFIG=/etc/kubernetes/admin.conf
VOLUME /var
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint"]
