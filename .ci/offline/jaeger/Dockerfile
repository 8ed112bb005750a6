# Entry point, user, ports and volume as in the published jaegertracing/jaeger. That image has the web page inside the program,
# and this one in /ui. The entry point says so, because a command such as that in compose.yaml would replace a CMD.
FROM scratch
ENV JAEGER_LISTEN_HOST=0.0.0.0
USER 10001
EXPOSE 4317 4318 5778 5779 9411 13132 13133 14250 14268 16686
VOLUME ["/tmp"]
ENTRYPOINT ["/cmd/jaeger/jaeger-linux", "--set=extensions.jaeger_query.ui.assets_path=/ui"]
COPY . /
