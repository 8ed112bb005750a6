# The peer beside a shell, which `peer listen --exec` needs. compose.yaml builds it as the service handler.
ARG PEER_IMAGE=hearsay-peer
# Any image with /bin/sh will do. This one is here already, since it has built the peer.
ARG SHELL_IMAGE=golang:1.26-alpine

FROM ${PEER_IMAGE} AS peer

FROM ${SHELL_IMAGE}
COPY --from=peer /peer /bin/peer
USER 10001:10001
ENTRYPOINT ["peer", "listen", "--wait"]
