# Entry point, user and ports as in the published jaegertracing/jaeger. That image has the web page inside the program,
# and this one in /ui. The entry point says so, because a command such as that in compose.yaml would replace a CMD.
FROM scratch
ENV JAEGER_LISTEN_HOST=0.0.0.0
USER 10001
EXPOSE 4317 4318 13133 16686
ENTRYPOINT ["/cmd/jaeger/jaeger-linux", "--set=extensions.jaeger_query.ui.assets_path=/ui"]
COPY . /
