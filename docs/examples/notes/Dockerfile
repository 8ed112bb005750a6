# Build the program first: CGO_ENABLED=0 GOOS=linux go build -o notes .
FROM scratch
USER 10001
EXPOSE 8080
ENTRYPOINT ["/notes"]
COPY notes /
