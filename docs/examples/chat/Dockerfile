FROM scratch
COPY chat /
ENTRYPOINT ["/chat"]
